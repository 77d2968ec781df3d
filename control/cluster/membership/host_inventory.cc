#include "control/cluster/membership/host_inventory.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/host_port.h"
#include "control/cluster/nodes/hosts.h"
#include "control/cluster/placement/fragment_places.h"
#include "metadata/client/each_record.h"
#include "proto/enrolment_keys.h"

namespace openefs::control {
namespace {

// Empty: no metadata or data node is or was there. An address may have passed to another host, so
// current nodes come first.
std::string FindStorageHost(const Inventory& storage, const std::string& name_or_address) {
  std::string current;
  std::string former;
  for (const auto& [node, entry] : storage) {
    if (entry.host == name_or_address && !entry.removed) return entry.host;
    if (entry.host != name_or_address && HostIn(entry.address) != name_or_address) continue;
    (entry.removed ? former : current) = entry.host;
  }
  return current.empty() ? former : current;
}

Inventory ListStorageNodes(const MetadataNodes& metadata, const pb::ClusterMap& map) {
  Inventory nodes;
  for (const ClusterHost& host : GroupIntoHosts(LocateMetadataNodes(metadata), map)) {
    for (const NodeId id : host.metadata_nodes) {
      nodes[{Role::kMetadata, id}] = {host.name, metadata.AzOf(id), metadata.AddressOf(id)};
    }
    for (const NodeId id : host.data_nodes) {
      const pb::DataNode& node = *FindDataNode(map, id);
      nodes[{Role::kDataNode, id}] = {host.name, node.az(), node.address()};
    }
  }
  for (const pb::DataNode& node : map.data_nodes()) {
    if (node.status() != pb::NODE_GONE) continue;
    const std::string address = HostIn(node.address());
    const bool is_named = !node.host().empty() && node.host() != "[" + address + "]";
    nodes[{Role::kDataNode, node.node_id()}] = {.host = is_named ? node.host() : address,
                                                .az = node.az(),
                                                .address = node.address(),
                                                .removed = true};
  }
  for (const auto& [id, status] : metadata.nodes()) {
    for (const auto& peer : status.peers()) {
      if (!peer.removed()) continue;
      const std::string address = HostIn(peer.address());
      const std::string host = FindStorageHost(nodes, address);
      nodes[{Role::kMetadata, peer.node_id()}] = {.host = host.empty() ? address : host,
                                                  .az = peer.az(),
                                                  .address = peer.address(),
                                                  .removed = true};
    }
  }
  return nodes;
}

// A host that has moved is recognized by a metadata or data node that registered at the same place.
// Null: there is none.
const InventoryEntry* FindMovedNeighbor(const Inventory& storage, const NodeLocations& registered,
                                        const pb::NodeLocation& location) {
  const InventoryEntry* neighbor = nullptr;
  for (const auto& [node, entry] : storage) {
    const auto first = registered.find(node);
    if (first == registered.end()) continue;
    const pb::NodeLocation& origin = first->second;
    const bool began_there = origin.host() == location.host() && origin.az() == location.az() &&
                             origin.machine() == location.machine() &&
                             HostIn(origin.address()) == origin.host();
    if (began_there && (neighbor == nullptr || neighbor->removed)) neighbor = &entry;
  }
  return neighbor != nullptr && HostIn(neighbor->address) != location.host() ? neighbor : nullptr;
}

}  // namespace

absl::Status RegisterNodeLocation(metadata::RecordStore& records, calls::NodeName node,
                                  const pb::NodeLocation& location) {
  const std::string key = enrolment_keys::NodeLocations() + calls::FormatNodeName(node);
  return records.Change(metadata::RecordChange().If(key, 0).Put(key, location.SerializeAsString()))
      .status();
}

absl::StatusOr<NodeLocations> ReadNodeLocations(metadata::RecordStore& records) {
  NodeLocations locations;
  const std::string prefix = enrolment_keys::NodeLocations();
  const absl::Status read =
      metadata::ForEachRecord(records, prefix, [&](const metadata::Record& record) {
        const auto node = calls::ParseNodeName(record.key.substr(prefix.size()));
        if (node.ok() && locations[*node].ParseFromString(record.value)) return absl::OkStatus();
        return absl::DataLossError("the record " + record.key + " is damaged");
      });
  if (!read.ok()) return read;
  return locations;
}

Inventory MakeInventory(const MetadataNodes& metadata, const pb::ClusterMap& map,
                        const NodeLocations& registered) {
  const Inventory storage = ListStorageNodes(metadata, map);
  Inventory all = storage;
  for (const auto& [node, location] : registered) {
    InventoryEntry entry{FindStorageHost(storage, location.host()), location.az(),
                         location.address()};
    if (const InventoryEntry* moved = FindMovedNeighbor(storage, registered, location)) {
      entry.host = moved->host;
      if (!entry.address.empty())
        entry.address = JoinHostPort(HostIn(moved->address), PortIn(entry.address));
    } else if (entry.host.empty()) {
      entry.host = location.host();
      entry.machine = location.machine();
    }
    all.emplace(node, std::move(entry));
  }
  return all;
}

absl::StatusOr<Inventory> SelectHost(const Inventory& all, const std::string& name) {
  std::set<std::string> known;
  std::set<std::string> matches;
  for (const auto& [node, entry] : all) {
    known.insert(entry.host);
    if (HostIn(entry.address) == name || entry.machine == name) matches.insert(entry.host);
  }
  if (known.contains(name)) matches = {name};
  if (matches.empty() || name.empty()) {
    return absl::NotFoundError(absl::StrCat("there is no host \"", name, "\"; the hosts are ",
                                            absl::StrJoin(known, ", ")));
  }
  if (matches.size() > 1) {
    return absl::InvalidArgumentError(
        absl::StrCat("\"", name, "\" is ambiguous: name one of ", absl::StrJoin(matches, ", ")));
  }
  Inventory selected = all;
  std::erase_if(selected, [&](const auto& each) { return !matches.contains(each.second.host); });
  return selected;
}

calls::NodeNames NamesOf(const Inventory& nodes) {
  calls::NodeNames names;
  for (const auto& [node, entry] : nodes) names.insert(node);
  return names;
}

}  // namespace openefs::control
