#include "control/status/sick_parts.h"

#include <boost/json/array.hpp>
#include <boost/json/value.hpp>

namespace openefs::control {

SickParts::SickParts(const std::map<NodeId, pb::MetadataNodeStatus>& metadata_nodes) {
  for (const auto& [id, node] : metadata_nodes) {
    if (!node.sick_disk().empty()) disks_[{Role::kMetadata, id}] = node.sick_disk();
    for (const auto& disk : node.sick_data_disks()) {
      disks_[{Role::kDataNode, disk.node_id()}] = disk.why();
    }
    for (const auto& link : node.relayed_links()) links_[link.from()].insert(link.to());
  }
}

void SickParts::AddTo(boost::json::object& status) const {
  boost::json::array disks;
  for (const auto& [node, why] : disks_) {
    disks.push_back({{"role", RoleName(node.first)}, {"id", node.second}, {"why", why}});
  }
  boost::json::array links;
  for (const auto& [from, peers] : links_) {
    for (const std::string& to : peers) links.push_back({{"from", from}, {"to", to}});
  }
  status["sick_disks"] = std::move(disks);
  status["broken_links"] = std::move(links);
}

}  // namespace openefs::control
