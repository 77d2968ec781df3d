#include "control/health/status/sick_parts.h"

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/value.hpp>

namespace openefs::control {
namespace {

const char* LinkCauseName(bool drops_large_packets) {
  return drops_large_packets ? "large packets" : "no connection";
}

}  // namespace

SickParts::SickParts(const std::map<NodeId, pb::MetadataNodeStatus>& metadata_nodes) {
  for (const auto& [id, node] : metadata_nodes) {
    if (!node.sick_disk().empty()) disks_[{Role::kMetadata, id}] = node.sick_disk();
    for (const auto& disk : node.sick_data_disks()) {
      disks_[{Role::kDataNode, disk.node_id()}] = disk.why();
    }
    for (const auto& link : node.relayed_links()) {
      links_[link.from()].insert(link.to());
      if (link.drops_large_packets()) links_dropping_large_.emplace(link.from(), link.to());
    }
    for (const auto& cut_off : node.cut_off_nodes()) {
      const Role role = cut_off.is_data_node() ? Role::kDataNode : Role::kMetadata;
      cut_off_[{role, cut_off.node_id()}] = cut_off;
    }
  }
}

bool SickParts::DropsLargePackets(const std::string& from) const {
  return std::ranges::any_of(links_dropping_large_,
                             [&from](const auto& link) { return link.first == from; });
}

void SickParts::AddTo(boost::json::object& status) const {
  boost::json::array disks;
  for (const auto& [node, why] : disks_) {
    disks.push_back({{"role", RoleName(node.first)}, {"id", node.second}, {"why", why}});
  }
  boost::json::array links;
  for (const auto& [from, peers] : links_) {
    for (const std::string& to : peers) {
      const char* const cause = LinkCauseName(links_dropping_large_.contains({from, to}));
      links.push_back({{"from", from}, {"to", to}, {"cause", cause}});
    }
  }
  boost::json::array cut_off;
  for (const auto& [node, why] : cut_off_) {
    boost::json::array zones;
    for (const std::string& zone : why.from_zones()) zones.emplace_back(zone);
    cut_off.push_back({{"role", RoleName(node.first)},
                       {"id", node.second},
                       {"from", std::move(zones)},
                       {"cause", LinkCauseName(why.drops_large_packets())}});
  }
  status["sick_disks"] = std::move(disks);
  status["broken_links"] = std::move(links);
  status["cut_off_nodes"] = std::move(cut_off);
}

}  // namespace openefs::control
