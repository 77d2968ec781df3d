#include "control/cluster/nodes/hosts.h"

#include <algorithm>
#include <utility>

#include "common/host_port.h"

namespace openefs::control {
namespace {

using HostsByName = std::map<std::string, ClusterHost>;

// Empty: no host has the address.
std::string NameOfHostAt(const HostsByName& hosts, const std::string& address) {
  for (const auto& [name, host] : hosts) {
    if (host.addresses.contains(address)) return name;
  }
  return "";
}

std::string NameOfFrontEndHost(const HostsByName& hosts, const pb::FrontEnd& front_end) {
  for (const std::string& address : front_end.listen()) {
    if (std::string name = NameOfHostAt(hosts, address); !name.empty()) return name;
  }
  // Only a process of the same machine can use nodes that have a loopback address.
  if (hosts.size() == 1 && hosts.begin()->first.starts_with("127.")) return hosts.begin()->first;
  return front_end.host();
}

}  // namespace

std::map<NodeId, NodeLocation> LocateMetadataNodes(const MetadataNodes& metadata) {
  std::map<NodeId, NodeLocation> locations;
  for (const auto& [id, address] : metadata.addresses()) {
    locations[id] = NodeLocation{metadata.AzOf(id), address};
  }
  return locations;
}

std::vector<ClusterHost> GroupIntoHosts(const std::map<NodeId, NodeLocation>& metadata_nodes,
                                        const pb::ClusterMap& map,
                                        const std::vector<pb::FrontEnd>& front_ends) {
  HostsByName hosts;
  for (const pb::DataNode& node : map.data_nodes()) {
    if (node.status() == pb::NODE_GONE) continue;
    const std::string address = HostIn(node.address());
    const bool is_named = !node.host().empty() && node.host() != "[" + address + "]";
    ClusterHost& host = hosts[is_named ? node.host() : address];
    host.addresses.insert(address);
    host.zones.insert(node.az());
    host.data_nodes.push_back(node.node_id());
  }
  for (const auto& [id, location] : metadata_nodes) {
    const std::string address = HostIn(location.address);
    const std::string name = NameOfHostAt(hosts, address);
    ClusterHost& host = hosts[name.empty() ? address : name];
    host.addresses.insert(address);
    host.zones.insert(location.az);
    host.metadata_nodes.push_back(id);
  }
  for (const pb::FrontEnd& front_end : front_ends) {
    ClusterHost& host = hosts[NameOfFrontEndHost(hosts, front_end)];
    host.zones.insert(front_end.az());
    host.front_ends.push_back(front_end.id());
  }
  std::vector<ClusterHost> sorted;
  for (auto& [name, host] : hosts) {
    host.name = name;
    host.zones.erase("");
    sorted.push_back(std::move(host));
  }
  std::stable_sort(sorted.begin(), sorted.end(),
                   [](const ClusterHost& a, const ClusterHost& b) { return a.zones < b.zones; });
  return sorted;
}

}  // namespace openefs::control
