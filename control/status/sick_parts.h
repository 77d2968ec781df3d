// The sick disks and broken links that the metadata nodes report.
#pragma once

#include <boost/json/object.hpp>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "common/role.h"
#include "control/nodes/metadata_nodes.h"

namespace openefs::control {

class SickParts {
 public:
  explicit SickParts(const MetadataNodes& metadata);

  bool empty() const { return disks_.empty() && links_.empty(); }
  // A section of `openefs cluster status`; empty if nothing is sick.
  std::string ToText() const;
  // Adds the keys `sick_disks` and `broken_links`.
  void AddTo(boost::json::object& status) const;

 private:
  std::map<std::pair<Role, NodeId>, std::string> disks_;  // with the reason
  std::map<std::string, std::set<std::string>> links_;    // the peers that each node cannot reach
};

}  // namespace openefs::control
