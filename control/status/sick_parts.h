// The sick disks and broken links that the metadata nodes report.
#pragma once

#include <boost/json/object.hpp>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "common/ids.h"
#include "common/role.h"
#include "proto/metadata.pb.h"

namespace openefs::control {

class SickParts {
 public:
  explicit SickParts(const std::map<NodeId, pb::MetadataNodeStatus>& metadata_nodes);

  bool empty() const { return disks_.empty() && links_.empty(); }
  const auto& disks() const { return disks_; }
  const auto& links() const { return links_; }
  // Adds the keys `sick_disks` and `broken_links`.
  void AddTo(boost::json::object& status) const;

 private:
  std::map<std::pair<Role, NodeId>, std::string> disks_;  // with the reason
  std::map<std::string, std::set<std::string>> links_;    // the peers that each node cannot reach
};

}  // namespace openefs::control
