// An observation of a healthy cluster, and ways to harm it.
#pragma once

#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "common/limit_use.h"
#include "control/health/status/observation.h"

namespace openefs::control::status_testing {

// Three hosts in three zones, each with every role. Data is stored in three copies.
struct Scene : Observation {
  Scene() {
    pb::PlacementGroup* const placement = state.mutable_map()->add_placement_groups();
    placement->set_id(1);
    placement->set_code(pb::RS_1_2);
    front_ends.set_complete(true);
    for (const NodeId id : {1, 2, 3}) {
      const std::string zone = absl::StrCat("az-", id);
      const std::string address = absl::StrCat("10.0.0.", id);
      metadata_locations[id] = {zone, address + ":7001"};
      metadata_nodes[id].set_formed(true);
      for (const GroupId group : {0, 1}) leaders[group].add_voters(id);
      AddDataNode(id, zone, address);
      placement->add_node_ids(id);
      pb::FrontEnd* const front_end = front_ends.add_front_ends();
      front_end->set_az(zone);
      front_end->add_listen(address);
    }
  }
  void AddDataNode(NodeId id, const std::string& zone, const std::string& address) {
    pb::DataNode* const node = state.mutable_map()->add_data_nodes();
    node->set_node_id(id);
    node->set_az(zone);
    node->set_address(address + ":7002");
    data_nodes[id].set_capacity_bytes(1'000);
    data_nodes[id].set_free_bytes(600);
    data_nodes[id].set_live_bytes(100);
    data_nodes[id].set_volume_id(7);
  }
  pb::DataNode& Data(int id) { return *state.mutable_map()->mutable_data_nodes(id - 1); }
  Scene& StopData(int id) {
    Data(id).set_status(pb::NODE_DOWN);
    Data(id).set_down_since_ms(1);
    data_nodes.erase(id);
    return *this;
  }
  Scene& StopFrontEnd() {
    front_ends.mutable_front_ends()->RemoveLast();
    return *this;
  }
  Scene& StopHost() {
    metadata_nodes.erase(3);
    return StopData(3).StopFrontEnd();
  }
  Scene& Silence(NodeId id, PortState port) {
    metadata_nodes.erase(id);
    silent_ports[metadata_locations[id].address] = port;
    return *this;
  }
  pb::NfsProbeReport& Probe(int id) {
    return *front_ends.mutable_front_ends(id - 1)->mutable_probe();
  }
  Scene& StallProbes(uint64_t ms) {
    for (const int id : {1, 2, 3}) Probe(id).set_running_ms(ms);
    return *this;
  }
  // Zones 1 and 2 cannot reach host 3.
  Scene& CutOffHost(bool drops_large_packets) {
    for (const bool is_data_node : {false, true}) {
      auto* const node = metadata_nodes[1].add_cut_off_nodes();
      node->set_is_data_node(is_data_node);
      node->set_node_id(3);
      for (const char* zone : {"az-1", "az-2"}) node->add_from_zones(zone);
      node->set_drops_large_packets(drops_large_packets);
    }
    return *this;
  }
  Scene& Wait() {
    state.set_time_ms(3'600'000);
    return *this;
  }
  Scene& LoseLeaders() {
    leaders.clear();
    state.Clear();
    front_ends.Clear();
    error = absl::UnavailableError("no quorum");
    return *this;
  }
  Scene& RollBack(NodeId id) {
    metadata_nodes[id].add_groups()->set_rebuild("its disk was rolled back");
    return *this;
  }
  Scene& Wipe(NodeId id) {
    metadata_nodes[id].set_formed(false);
    metadata_nodes[3].add_peers()->set_node_id(id);
    auto* const group = metadata_nodes[3].add_groups();
    for (const NodeId voter : {1, 2, 3}) group->add_voters(voter);
    return *this;
  }
  Scene& AddOneZonePool() {
    pb::PlacementGroup* const group = state.mutable_map()->add_placement_groups();
    group->set_id(MakePlacementGroupId(StorageClass::kStandard, true, 1));
    group->set_code(pb::RS_1_1);
    group->set_zone("az-1");
    for (const NodeId id : {4, 5}) {
      AddDataNode(id, "az-1", absl::StrCat("10.0.0.", id));
      group->add_node_ids(id);
    }
    return *this;
  }
  void AddSilentGroup() {
    pb::MetadataGroup* const group = state.add_metadata_groups();
    group->set_id(2);
    group->set_ready(true);
    state.add_file_systems()->add_groups(2);
    for (const NodeId id : {4, 5, 6}) {
      metadata_locations[id] = {"az-1", absl::StrCat("10.0.0.", id, ":7001")};
      group->add_nodes(id);
    }
  }
  // The cluster began on host 1 with `disks`, which are the data nodes from 4 on. The first `hosts`
  // have joined, and nothing has spread yet.
  Scene& BeginOnOneHost(int disks, int hosts = 1) {
    Data(1).set_status(pb::NODE_GONE);
    pb::PlacementGroup& group = *state.mutable_map()->mutable_placement_groups(0);
    group.clear_node_ids();
    for (int id = 4; id < 4 + disks; ++id) {
      AddDataNode(id, "az-1", "10.0.0.1");
      Data(id).set_host("10.0.0.1");
      data_nodes[id].set_volume_id(id);
      group.add_node_ids(id);
    }
    for (int id = 3; id > hosts; --id) {
      Data(id).set_status(pb::NODE_GONE);
      metadata_locations.erase(id);
      metadata_nodes.erase(id);
      StopFrontEnd();
    }
    return AddStandbys(hosts - 1);
  }
  // One host with a mirror. Its metadata node and the data nodes 4 and 5 lie on these disks.
  Scene& PutOnDisks(const char* metadata, const char* first, const char* second) {
    BeginOnOneHost(2);
    metadata_nodes[1].add_disks(metadata);
    metadata_nodes[1].set_capacity_bytes(1'000);
    metadata_nodes[1].set_free_bytes(600);
    data_nodes[4].add_disks(first);
    data_nodes[5].add_disks(second);
    metadata_nodes[1].mutable_mirror()->set_state(pb::MetadataNodeStatus::Mirror::FOLLOWING);
    metadata_nodes[1].mutable_mirror()->set_shares_volume(std::string(metadata) == second);
    return *this;
  }
  Scene& AddStandbys(int count) {
    for (auto& [id, leader] : leaders) {
      leader.mutable_voters()->Truncate(1);
      for (int node = 2; node < 2 + count; ++node) leader.add_learners(node);
      *leader.mutable_standbys() = leader.learners();
    }
    return *this;
  }
  // All nodes run a program with feature version 31, and the groups have 30.
  Scene& InstallNewProgram() {
    for (auto& [id, leader] : leaders) leader.set_rules(30);
    for (auto& [id, node] : metadata_nodes) node.set_max_rules(31);
    for (auto& [id, node] : data_nodes) node.mutable_build()->set_feature_version(31);
    for (int id = 0; pb::FrontEnd & each : *front_ends.mutable_front_ends()) {
      each.set_id(++id);
      each.set_host(absl::StrCat("host", id));
      each.set_known_rules(31);
    }
    front_ends.set_oldest_control_rules(31);
    return *this;
  }
  void MoveToOneHost() {
    for (const int id : {1, 2, 3}) {
      Data(id).set_address("127.0.0.1:1");
      metadata_locations[id].address = "127.0.0.1:1";
    }
  }
};

}  // namespace openefs::control::status_testing
