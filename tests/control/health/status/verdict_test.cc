#include "control/health/status/verdict.h"
#include "control/health/status/upgrade_progress.h"

#include <catch2/catch.hpp>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/limit_use.h"
#include "metadata/client/refusal.h"

namespace openefs::control {
namespace {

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

struct VerdictCase {
  const char* says;  // part of a finding, or of the reason why data is safe
  const char* verdict;
  const char* next;  // part of the command; empty: there is none
  void (*change)(Scene& s);
};

constexpr VerdictCase kVerdictCases[] = {
    {"full redundancy", "healthy, safe", "", [](Scene&) {}},
    {"full redundancy", "healthy, safe", "", [](Scene& s) { s.backlog.blobs = 9; }},
    {"full redundancy", "healthy, safe", "",
     [](Scene& s) { *s.metadata_nodes[1].add_limits() = LimitUseOf("clients", 79, 100); }},
    {"nearly reached: group 4 has 80 of 100 clients", "healthy, safe", "migrate",
     [](Scene& s) {
       *s.metadata_nodes[1].add_limits() = LimitUseOf("clients", 700, 1'000, "group 3");
       *s.metadata_nodes[2].add_limits() = LimitUseOf("clients", 80, 100, "group 4");
     }},
    {"100 of 100 file descriptors, so new connections are refused", "degraded, safe", "LimitNOFILE",
     [](Scene& s) { *s.data_nodes[2].add_limits() = LimitUseOf("file_descriptors", 100, 100); }},
    {"the cluster has 9 of 10 of_a_later_release", "healthy, safe", "",
     [](Scene& s) { *s.front_ends.add_limits() = LimitUseOf("of_a_later_release", 9, 10); }},
    {"8000 of 10000 file systems", "healthy, safe", "fs list",
     [](Scene& s) {
       for (int i = 0; i < 8'000; ++i) s.state.add_file_systems()->add_groups(1);
     }},
    {"has a full index disk", "degraded, safe", "df -h",
     [](Scene& s) {
       s.Data(1).set_full(true);
       s.data_nodes[1].set_index_full(true);
     }},
    {"no backup store", "healthy, safe", "set-store",
     [](Scene& s) { s.backups.lacks_store = true; }},
    {"backup failed", "healthy, safe", "backup jobs",
     [](Scene& s) { s.backups.failed.file_systems = 1; }},
    {"no progress", "healthy, safe", "backup jobs",
     [](Scene& s) { s.backups.late.file_systems = 1; }},
    {"no backup", "healthy, safe", "backup-keys", [](Scene& s) { s.root_key.encrypts = true; }},
    {"on one host", "healthy, at risk", "", [](Scene& s) { s.MoveToOneHost(); }},
    {"not survive the loss of that host or of a disk", "healthy, at risk", "",
     [](Scene& s) { s.BeginOnOneHost(1); }},
    {"survives the loss of a data disk, but not of the metadata disk", "healthy, at risk", "",
     [](Scene& s) { s.BeginOnOneHost(2); }},
    {"or of a disk", "healthy, at risk", "",
     [](Scene& s) { s.BeginOnOneHost(2).data_nodes[5].set_volume_id(4); }},
    {"any one disk, but not of the host.\n", "healthy, at risk", "",
     [](Scene& s) { s.PutOnDisks("sda", "sdb", "sdc"); }},
    {"any one disk", "healthy, at risk", "", [](Scene& s) { s.PutOnDisks("sda", "sda", "sdb"); }},
    {"the metadata disk, but not of a data disk", "healthy, at risk", "",
     [](Scene& s) { s.PutOnDisks("sda", "sdb", "sdb"); }},
    {"are on the same disk (sdb), so they count as one", "healthy, at risk", "",
     [](Scene& s) { s.PutOnDisks("sda", "sdb", "sdb"); }},
    {"or of a disk", "healthy, at risk", "", [](Scene& s) { s.PutOnDisks("sda", "sda", "sda"); }},
    {"or of a disk", "healthy, at risk", "",  // only the mirror is elsewhere
     [](Scene& s) {
       s.PutOnDisks("sda", "sda", "sdb");
       s.state.mutable_map()->mutable_placement_groups(0)->mutable_node_ids()->Truncate(1);
     }},
    {"the metadata disk, but not of a data disk", "degraded, at risk", "cluster status",
     [](Scene& s) { s.PutOnDisks("sda", "sdb", "sdc").backlog.least_spare = 0; }},
    {"unconfirmed until reconciliation", "degraded, at risk", "cluster status",
     [](Scene& s) { s.PutOnDisks("sda", "sdb", "sdc").unreconciled = {4}; }},
    {"it also needs the disk with that key", "healthy, at risk", "backup-keys",
     [](Scene& s) { s.PutOnDisks("sda", "sdb", "sdc").root_key.encrypts = true; }},
    {"backups are on the same disk as 10.0.0.1:datanode/5", "healthy, at risk", "set-store",
     [](Scene& s) { s.PutOnDisks("sda", "sdb", "sdc").backups.store_disks = {"sdc"}; }},
    {"no redundancy left", "degraded, at risk", "start openefs.target",
     [](Scene& s) { s.BeginOnOneHost(2).StopData(5); }},
    {"may have lost files", "unavailable, unreadable", "token create",
     [](Scene& s) { s.BeginOnOneHost(1).Data(4).set_status(pb::NODE_GONE); }},
    {"until there are three zones", "healthy, at risk", "token create",
     [](Scene& s) { s.BeginOnOneHost(2, 2); }},
    {"1 of 1 placement group and 2 metadata groups are left", "healthy, at risk", "",
     [](Scene& s) { s.BeginOnOneHost(1, 3); }},
    {"1 of 1 placement group and", "healthy, at risk", "",
     [](Scene& s) {
       s.BeginOnOneHost(2, 3).state.mutable_map()->mutable_placement_groups(0)->add_node_ids(2);
     }},
    {"0 of 1 placement group and 2 metadata groups are left", "healthy, at risk", "",
     [](Scene& s) { s.AddStandbys(2); }},
    {"too few voters", "degraded, at risk", "token create", [](Scene& s) { s.AddStandbys(1); }},
    {"needs 2 more hosts", "unavailable, safe", "token create",
     [](Scene& s) { s.missing_hosts = "2 more hosts"; }},
    {"Host 10.0.0.3 in az-3 is down", "degraded, safe", "restart openefs.target",
     [](Scene& s) { s.StopHost(); }},
    {"needs 1 more data node", "degraded, safe", "replace-host 10.0.0.3",
     [](Scene& s) { s.StopHost().Wait(); }},
    {"its roles are down", "degraded, safe", "systemctl start",
     [](Scene& s) { s.StopHost().Wait().Silence(3, PortState::kClosed); }},
    {"expired certificate", "degraded, safe", "certificates renew",
     [](Scene& s) { s.StopHost().Wait().Silence(3, PortState::kExpiredCertificate); }},
    {"Data node 2 on 10.0.0.2 has an expired", "degraded, safe", "certificates renew",
     [](Scene& s) {
       s.StopData(2).silent_ports["10.0.0.2:7002"] = PortState::kExpiredCertificate;
     }},
    {"The metadata serves", "degraded, unknown", "journalctl",
     [](Scene& s) { s.Silence(1, PortState::kOpen).leaders.clear(); }},
    {"overloaded", "unavailable, unknown", "journalctl",
     [](Scene& s) {
       for (const NodeId id : {1, 2, 3}) s.LoseLeaders().Silence(id, PortState::kOpen);
     }},
    {"Host a;b", "degraded, safe", "replace-host 'a;b'",
     [](Scene& s) { s.StopHost().Wait().Data(3).set_host("a;b"); }},
    {"az-3 has no front-end", "degraded, safe", "openefs-frontend",
     [](Scene& s) { s.StopFrontEnd(); }},
    {"has reported", "degraded, safe", "cluster status", [](Scene& s) { s.front_ends.Clear(); }},
    {"No front-end", "unavailable, safe", "openefs-frontend",
     [](Scene& s) { s.front_ends.clear_front_ends(); }},
    {"az-2 is stalled: the probe has waited 30 s for data nodes", "degraded, safe", "journalctl",
     [](Scene& s) { s.Probe(2).set_running_ms(30'000); }},
    {"az-1 is stalled", "unavailable, safe", "journalctl", [](Scene& s) { s.StallProbes(30'000); }},
    {"az-1 is stalled", "unavailable, safe", "dmesg",
     [](Scene& s) { s.StallProbes(30'000).metadata_nodes[2].set_sick_disk("hangs"); }},
    {"az-1 is stalled", "degraded, safe", "journalctl",
     [](Scene& s) { s.StallProbes(30'000).Probe(3).Clear(); }},
    {"az-1 is slow", "degraded, safe", "journalctl", [](Scene& s) { s.StallProbes(6'000); }},
    {"full redundancy", "healthy, safe", "", [](Scene& s) { s.StallProbes(900); }},
    {"az-1 is slow: the probe took 30000 ms", "healthy, safe", "",
     [](Scene& s) {
       s.Probe(1).set_outcome(pb::NfsProbeReport::PASSED);
       s.Probe(1).set_took_ms(30'000);
     }},
    {"az-1 is full", "degraded, safe", "token create",
     [](Scene& s) { s.Probe(1).set_outcome(pb::NfsProbeReport::NO_SPACE); }},
    {"az-1 is failing", "degraded, safe", "journalctl",
     [](Scene& s) { s.Probe(1).set_outcome(pb::NfsProbeReport::FAILED); }},
    {"full redundancy", "healthy, safe", "",
     [](Scene& s) {
       s.Probe(1).set_outcome(pb::NfsProbeReport::FAILED);
       s.Probe(1).set_age_ms(600'000);
     }},
    {"No control node", "degraded, safe", "openefs-control",
     [](Scene& s) { s.front_ends.set_control_silent_ms(61'000); }},
    {"sick disk: hangs", "degraded, safe", "dmesg",
     [](Scene& s) { s.metadata_nodes[2].set_sick_disk("hangs"); }},
    {"Broken link", "degraded, safe", "ip route",
     [](Scene& s) { s.metadata_nodes[2].add_relayed_links(); }},
    {"large packets are lost. RPCs are relayed", "degraded, safe", "ip link",
     [](Scene& s) { s.metadata_nodes[2].add_relayed_links()->set_drops_large_packets(true); }},
    {"Data node 3 in az-3 is cut off from az-1 and az-2: connections fail", "degraded, safe",
     "nft list", [](Scene& s) { s.CutOffHost(false).StopData(3).metadata_nodes.erase(3); }},
    {"large packets are lost. Large writes may wait", "degraded, safe", "ip link",
     [](Scene& s) { s.CutOffHost(true); }},
    {"9 s behind", "degraded, safe", "timedatectl",
     [](Scene& s) { s.metadata_nodes[2].set_clock_off_ms(-9'000); }},
    {"too few voters", "degraded, safe", "token create",
     [](Scene& s) { s.leaders[1].mutable_voters()->Truncate(2); }},
    {"only one replica", "degraded, at risk", "token create",
     [](Scene& s) { s.leaders[1].mutable_voters()->Truncate(1); }},
    {"lack of space", "unavailable, safe", "df",
     [](Scene& s) {
       for (auto& [id, node] : s.metadata_nodes) node.set_full(true);
     }},
    {"no leader", "unavailable, unknown", "cluster status", [](Scene& s) { s.LoseLeaders(); }},
    {"No metadata node", "unavailable, unknown", "restart openefs-metadata",
     [](Scene& s) { s.LoseLeaders().metadata_nodes.clear(); }},
    {"cannot be read", "unavailable, unknown", "journalctl",
     [](Scene& s) { s.error = absl::DeadlineExceededError("timeout"); }},
    {"cannot be read", "unavailable, unknown", "journalctl",
     [](Scene& s) { s.error = metadata::StatusOfRefusal(pb::FS_SERVERFAULT); }},
    {"rolled back", "degraded, safe", "cluster status", [](Scene& s) { s.RollBack(1); }},
    {"rolled back", "unavailable, unknown", "cluster recover --dry-run",
     [](Scene& s) { s.LoseLeaders().RollBack(1).RollBack(2); }},
    {"rolled back", "unavailable, unknown", "restart openefs-metadata",
     [](Scene& s) { s.LoseLeaders().RollBack(1).metadata_nodes.erase(2); }},
    {"not a member yet", "healthy, safe", "add-node",
     [](Scene& s) { s.metadata_nodes[1].set_formed(false); }},
    {"not a member yet", "healthy, safe", "add-node",  // it is joining
     [](Scene& s) { s.Wipe(1).metadata_nodes[3].mutable_groups(0)->clear_voters(); }},
    {"not a member yet", "healthy, safe", "add-node",  // it is the last to form the cluster
     [](Scene& s) { s.Wipe(1).metadata_nodes[3].mutable_peers(0)->set_connected(true); }},
    {"lost its data directory", "degraded, safe", "stop openefs-metadata",
     [](Scene& s) { s.Wipe(1); }},
    {"lost its data directory", "unavailable, unknown", "cluster recover --dry-run",
     [](Scene& s) { s.LoseLeaders().Wipe(1).Wipe(2); }},
    {"metadata group 2", "unavailable, unknown", "restart openefs-metadata",
     [](Scene& s) { s.AddSilentGroup(); }},
    {"did not answer", "degraded, unknown", "cluster status",
     [](Scene& s) { s.backlog.uncounted = {1}; }},
    {"does not answer", "degraded, unknown", "openefs-datanode",
     [](Scene& s) { s.data_nodes.erase(2); }},
    {"Data node 2 restarted", "degraded, unknown", "cluster status",
     [](Scene& s) { s.unreconciled = {2}; }},
    {"Data node 2 restarted", "degraded, unknown", "status --json",
     [](Scene& s) {
       s.unreconciled = {2};
       s.metadata_nodes[2].set_max_rules(28);
     }},
    {"99 blobs", "degraded, unknown", "approve-deletion", [](Scene& s) { s.held_blobs = 99; }},
    {"The job replicate has stopped for fs-1 at a violated invariant: a fault.",
     "degraded, unknown", "openefs fsck",
     [](Scene& s) {
       s.stopped_jobs = {{"replicate", "fs-1", "a fault"}};
     }},
    {"hour: fs 4d: a fault (fs-1). This is 1 of 2 violations.", "degraded, unknown", "openefs fsck",
     [](Scene& s) {
       pb::FileSystem& damaged = *s.state.add_file_systems();
       damaged.set_fs_id(0x4d);
       damaged.set_name("fs-1");
       damaged.add_groups(kFirstNamespaceGroup);
       for (const int id : {1, 2}) s.metadata_nodes[id].add_violations("fs 4d: a fault");
       s.metadata_nodes[2].add_violations("another");
     }},
    {"1 blob unreadable", "degraded, unreadable", "fsck --data",
     [](Scene& s) { s.StopFrontEnd().backlog.lost = 1; }},
    {"await repair", "degraded, safe", "cluster status", [](Scene& s) { s.backlog.degraded = 5; }},
    {"too long", "degraded, unknown", "cluster status", [](Scene& s) { s.backlog.more = true; }},
    {"no redundancy", "degraded, at risk", "cluster status",
     [](Scene& s) { s.backlog.least_spare = 0; }},
    {"too few fragments", "unavailable, unreadable", "fsck --data",
     [](Scene& s) { s.backlog.least_spare = -1; }},
    {"accepts no writes", "unavailable, at risk", "start openefs.target",
     [](Scene& s) { s.StopData(1).StopData(2); }},
    {"are paused", "healthy, safe", "token create",
     [](Scene& s) { s.Data(1).set_low_space(true); }},
    {"full disk", "degraded, safe", "token create", [](Scene& s) { s.Data(1).set_full(true); }},
    {"accepts no writes", "unavailable, safe", "token create",
     [](Scene& s) {
       for (const int id : {1, 2}) s.Data(id).set_full(true);
     }},
    {"Writers may wait", "degraded, safe", "cluster status",
     [](Scene& s) {
       s.state.mutable_map()->mutable_bucket();
       s.Data(1).set_low_space(true);
     }},
    {"full disk", "degraded, safe", "cluster status",
     [](Scene& s) {
       s.state.mutable_map()->mutable_bucket();
       for (const int id : {1, 2}) s.Data(id).set_full(true);
     }},
    {"full disk", "degraded, unknown", "bucket set",
     [](Scene& s) {
       s.state.mutable_map()->mutable_bucket();
       (*s.bucket.emplace().use.mutable_problems())["control/1"].set_error("no answer");
       for (const int id : {1, 2}) s.Data(id).set_full(true);
     }},
    {"accepts no writes", "unavailable, safe", "token create",
     [](Scene& s) {
       s.state.mutable_map()->mutable_bucket()->add_full_zones("");
       for (const int id : {1, 2}) s.Data(id).set_full(true);
     }},
    {"One Zone data in az-1", "healthy, safe", "", [](Scene& s) { s.AddOneZonePool(); }},
    {"One Zone pool", "unavailable, unreadable", "start openefs.target",
     [](Scene& s) { s.AddOneZonePool().StopData(4).StopData(5); }},
    {"Host 10.0.0.4", "degraded, safe", "restart openefs.target",
     [](Scene& s) { s.AddOneZonePool().StopData(4).StopData(5).unused_zones = {"az-1"}; }},
};

TEST_CASE("status: the verdict, the safety of data and the next command") {
  for (const VerdictCase& each : kVerdictCases) {
    Scene scene;
    each.change(scene);
    const ClusterVerdict verdict = JudgeCluster(scene);
    std::string said = verdict.data_reason;
    for (const HealthFinding& finding : verdict.findings) said += "\n" + finding.text;
    CAPTURE(each.says, said);
    CHECK_THAT(said, Catch::Contains(each.says));
    CHECK(absl::StrCat(HealthName(verdict.health), ", ", DataSafetyName(verdict.data)) ==
          each.verdict);
    CHECK_THAT(verdict.next.command, Catch::Contains(each.next));
    CHECK(verdict.next.command.empty() == (*each.next == 0));
  }
}

struct UpgradeCase {
  const char* says;
  bool is_due;
  const char* command;
  void (*change)(Scene& s);
};

constexpr char kHold[] = "/etc/openefs/hold-upgrade";
constexpr char kFinalize[] = "openefs cluster upgrade";
constexpr char kRestart[] = "openefs cluster restart";
constexpr UpgradeCase kUpgradeCases[] = {
    {"in effect. The cluster runs", true, kFinalize, [](Scene&) {}},
    {"the new program on metadata node 2.", false, kRestart,
     [](Scene& s) { s.metadata_nodes[2].set_max_rules(30); }},
    {"the new program on data node 3.", false, kRestart,
     [](Scene& s) { s.data_nodes[3].clear_build(); }},
    {"the new program on front-ends on host1.", false, kRestart,
     [](Scene& s) { s.front_ends.mutable_front_ends(0)->clear_known_rules(); }},
    {"the new program on a control node.", false, kRestart,
     [](Scene& s) { s.front_ends.set_oldest_control_rules(0); }},
    {"in effect. The cluster runs", false, kFinalize,
     [](Scene& s) { s.front_ends.clear_oldest_control_rules(); }},
    {"an answer from metadata node 3 and data node 3.", false, "", [](Scene& s) { s.StopHost(); }},
    {"an answer from metadata node 4.", false, "", [](Scene& s) { s.leaders[1].add_learners(4); }},
    {"an answer from a front-end.", false, "", [](Scene& s) { s.front_ends.clear_front_ends(); }},
    {"an answer from data node 2.", false, "", [](Scene& s) { s.StopData(2); }},
    {"in effect. The cluster runs", true, kFinalize, [](Scene& s) { s.StopData(2).Wait(); }},
    {"the halted restart.", false, "", [](Scene& s) { s.halted_restart = "frontend on host2"; }},
    {"hold-upgrade on 10.0.0.1, the way back", false, kFinalize,
     [](Scene& s) { s.metadata_nodes[1].mutable_build()->set_upgrade_hold(kHold); }},
    {"hold-upgrade on 10.0.0.2, the way back", false, kFinalize,
     [](Scene& s) { s.data_nodes[2].mutable_build()->set_upgrade_hold(kHold); }},
    {"hold-upgrade on 10.0.0.3, the way back", false, kFinalize,
     [](Scene& s) {
       s.front_ends.mutable_front_ends(2)->mutable_build()->set_upgrade_hold(kHold);
     }},
    {"in effect. The cluster runs", true, kFinalize,
     [](Scene& s) {
       s.metadata_nodes[1].mutable_build()->set_upgrade_hold(kHold);
       s.leaders[0].set_rules(31);  // `cluster upgrade` was interrupted
     }},
    {"in effect. The cluster runs", true, kFinalize,
     [](Scene& s) {
       for (auto& [id, leader] : s.leaders) leader.set_rules(31);
       s.leaders[2].set_rules(30);
       s.leaders[2].set_time_ms(1);
     }},
};

TEST_CASE("status: an unfinished upgrade is a problem, and says what it waits for") {
  for (const UpgradeCase& each : kUpgradeCases) {
    Scene scene;
    each.change(scene.InstallNewProgram());
    CAPTURE(&each - kUpgradeCases);
    CHECK(ProgressOfUpgrade(scene).IsDue() == each.is_due);
    const std::vector<HealthFinding> findings = JudgeCluster(scene).findings;
    const auto found = std::ranges::find_if(findings, [](const HealthFinding& one) {
      return one.text.starts_with("The upgrade from feature version 30 to 31 is not finalized");
    });
    REQUIRE(found != findings.end());
    CHECK(found->health == Health::kDegraded);
    CHECK_THAT(found->text, Catch::Contains(each.says) && Catch::Contains(kFinalize));
    CHECK(found->remedy.command == each.command);
  }
}

TEST_CASE("status: after an upgrade, only a forgotten hold is noted") {
  Scene scene;
  for (auto& [id, leader] : scene.InstallNewProgram().leaders) leader.set_rules(31);
  for (const NodeId id : {1, 2, 3}) scene.leaders[2].add_voters(id);  // before its first entry
  CHECK_FALSE(ProgressOfUpgrade(scene).IsUnfinished());
  CHECK(JudgeCluster(scene).next.command.empty());
  scene.metadata_nodes[1].mutable_build()->set_upgrade_hold(kHold);
  CHECK(JudgeCluster(scene).next.command == absl::StrCat("rm ", kHold));
  scene.release.emplace().has_block_volumes = true;
  CHECK_THAT(JudgeCluster(scene).next.hint, Catch::Contains("set holdUpgrade=false"));
}

TEST_CASE("status: no restart is advised for the front-end of a zone that is cut off") {
  Scene scene;
  scene.CutOffHost(true).front_ends.mutable_front_ends()->RemoveLast();
  const std::vector<HealthFinding> findings = JudgeCluster(scene).findings;
  const auto missing = std::ranges::find_if(
      findings, [](const auto& each) { return each.text.starts_with("Zone az-3 has no"); });
  REQUIRE(missing != findings.end());
  CHECK(missing->remedy.command.empty());
}

TEST_CASE("status: the roles at one address are one host, named by its data nodes") {
  Scene scene;
  scene.Data(2).set_host("rack-2");
  scene.Data(3).set_status(pb::NODE_GONE);
  const std::vector<ClusterHost> hosts = HostsOf(scene);
  REQUIRE(hosts.size() == 3);
  CHECK(hosts[0].name == "10.0.0.1");
  CHECK(hosts[1].name == "rack-2");
  CHECK(hosts[1].metadata_nodes == std::vector<NodeId>{2});
  CHECK(hosts[1].front_ends.size() == 1);
  CHECK(hosts[2].data_nodes.empty());
}

TEST_CASE("status: a pod gets advice for kubectl and Helm") {
  Scene scene;
  HelmRelease& release = scene.release.emplace();
  release.name = "efs";
  release.own_namespace = "storage";
  release.own_pod = "openefs-0";
  CHECK_THAT(JudgeCluster(scene).next.hint, Catch::Contains("nodesArePermanent"));
  release.has_block_volumes = true;
  CHECK_THAT(JudgeCluster(scene).next.hint, !Catch::Contains("nodesArePermanent"));
  scene.held_blobs = 1;
  CHECK(JudgeCluster(scene).next.command ==
        "kubectl -n storage exec -i openefs-0 -- openefs cluster approve-deletion");
  scene.Data(1).set_full(true);
  CHECK(JudgeCluster(scene).next.command == "helm -n storage get values efs");
  CHECK_THAT(JudgeCluster(scene).next.hint, Catch::Contains("raise volumes.data"));
  CHECK(JudgeCluster(scene.StopData(1)).next.command == "kubectl -n storage get pods -o wide");
}

TEST_CASE("status: a pod names each value that is not in effect, and sets its bucket by values") {
  Scene scene;
  HelmRelease& release = scene.release.emplace();
  release.name = "efs";
  release.own_namespace = "storage";
  release.backup_problem = "backups: store: no answer\ncoldBucket: cannot list objects: denied.\n";
  const ClusterVerdict verdict = JudgeCluster(scene);
  CHECK(verdict.health == Health::kDegraded);
  CHECK(verdict.findings.at(0).text ==
        "The chart's value `backups` is not in effect: store: no answer.");
  CHECK(verdict.findings.at(0).topic == "backups/values");
  CHECK(verdict.findings.at(1).text ==
        "The chart's value `coldBucket` is not in effect: cannot list objects: denied.");

  release.backup_problem.clear();
  (*scene.bucket.emplace().use.mutable_problems())["control/1"].set_error("denied");
  CHECK(JudgeCluster(scene).next.command == "helm -n storage get values efs");
  CHECK_THAT(JudgeCluster(scene).next.hint, Catch::Contains("The Secret of `coldBucket`"));
}

TEST_CASE("status: a shared volume counts once") {
  Scene scene;
  CHECK(CapacityOf(scene, HostsOf(scene)).free_bytes == 1'800);
  scene.MoveToOneHost();
  CHECK(CapacityOf(scene, HostsOf(scene)).free_bytes == 600);
  CHECK(CapacityOf(scene, HostsOf(scene)).used_bytes == 300);
}

}  // namespace
}  // namespace openefs::control
