// Which nodes, and so which certificates, belong to which host. It covers nodes that are down or
// were removed. Calls block; errors are the record store's.
#pragma once

#include <map>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "common/calls/revocation_list.h"
#include "control/cluster/nodes/metadata_nodes.h"
#include "metadata/client/record_store.h"
#include "proto/cluster.pb.h"
#include "proto/enrolment.pb.h"

namespace openefs::control {

// The first location of a node is final, so that a stolen node cannot hide on another host.
absl::Status RegisterNodeLocation(metadata::RecordStore& records, calls::NodeName node,
                                  const pb::NodeLocation& location);

using NodeLocations = std::map<calls::NodeName, pb::NodeLocation>;
absl::StatusOr<NodeLocations> ReadNodeLocations(metadata::RecordStore& records);

struct InventoryEntry {
  std::string host;  // as `cluster status` names it, if it has metadata or data nodes
  std::string az;
  std::string address;       // host:port; empty: it does not listen
  std::string machine = {};  // another name for a host without metadata or data nodes
  bool removed = false;
};
using Inventory = std::map<calls::NodeName, InventoryEntry>;

// Pure.
Inventory MakeInventory(const MetadataNodes& metadata, const pb::ClusterMap& map,
                        const NodeLocations& registered);

// The nodes of the host with this name or, failing that, this address or machine name. NOT_FOUND;
// INVALID_ARGUMENT: several hosts match. Pure.
absl::StatusOr<Inventory> SelectHost(const Inventory& all, const std::string& name);

calls::NodeNames NamesOf(const Inventory& nodes);

}  // namespace openefs::control
