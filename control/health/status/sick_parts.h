// The sick disks, broken links and cut-off nodes that the metadata nodes report.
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

  bool empty() const { return disks_.empty() && links_.empty() && cut_off_.empty(); }
  const auto& disks() const { return disks_; }
  const auto& links() const { return links_; }
  // Whether one of the broken links of `from` connects, but loses full-sized packets.
  bool DropsLargePackets(const std::string& from) const;
  const auto& cut_off_nodes() const { return cut_off_; }
  bool IsCutOff(Role role, NodeId id) const { return cut_off_.contains({role, id}); }
  // Adds the keys `sick_disks`, `broken_links` and `cut_off_nodes`.
  void AddTo(boost::json::object& status) const;

 private:
  std::map<std::pair<Role, NodeId>, std::string> disks_;  // with the reason
  std::map<std::string, std::set<std::string>> links_;    // the peers that each node cannot reach
  std::set<std::pair<std::string, std::string>> links_dropping_large_;
  std::map<std::pair<Role, NodeId>, pb::MetadataNodeStatus::CutOffNode> cut_off_;
};

}  // namespace openefs::control
