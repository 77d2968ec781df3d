// Groups the nodes of a cluster into hosts, under the names that `cluster status` shows.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "common/ids.h"
#include "control/cluster/nodes/metadata_nodes.h"
#include "proto/cluster.pb.h"

namespace openefs::control {

struct ClusterHost {
  // The `host` key of its data nodes, or else its address. A host that runs only front-ends has its
  // machine's name.
  std::string name;
  std::set<std::string> addresses;  // of its metadata and data nodes, without ports
  std::set<std::string> zones;      // several only where one machine simulates a cluster
  std::vector<NodeId> metadata_nodes;
  std::vector<NodeId> data_nodes;  // without those that were removed
  std::vector<uint64_t> front_ends;
};

struct NodeLocation {
  std::string az;
  std::string address;  // host:port
};
// Includes the nodes that do not answer, but not those that were removed.
std::map<NodeId, NodeLocation> LocateMetadataNodes(const MetadataNodes& metadata);

// Sorted by zone and name. Pure.
std::vector<ClusterHost> GroupIntoHosts(const std::map<NodeId, NodeLocation>& metadata_nodes,
                                        const pb::ClusterMap& map,
                                        const std::vector<pb::FrontEnd>& front_ends = {});

}  // namespace openefs::control
