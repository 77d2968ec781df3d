// `openefs cluster status`: who leads, what is down, what is degraded, how far repair is; for a
// person, or as JSON.
#include "control/status/cluster_status.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <boost/json/serialize.hpp>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/connection/cluster_connection.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "common/clock.h"
#include "common/config/storage_classes.h"
#include "common/shards.h"
#include "common/text.h"
#include "control/groups/migration.h"
#include "control/keys/root_key_state.h"
#include "control/placement/fragment_places.h"
#include "control/placement/placement_plan.h"
#include "control/records/system_client.h"
#include "control/repair/repair_backlog.h"
#include "control/status/name_clashes.h"
#include "control/status/sick_parts.h"

namespace openefs::cli {
namespace {

using control::MetadataNodes;
using control::RepairBacklog;

std::string DescribeMembers(const pb::MetadataNodeStatus::Group& group) {
  std::string text = absl::StrCat("voters ", absl::StrJoin(group.voters(), ","));
  if (group.voters_outgoing_size() > 0) {
    absl::StrAppend(&text, " (were ", absl::StrJoin(group.voters_outgoing(), ","), ")");
  }
  if (group.learners_size() > 0) {
    absl::StrAppend(&text, ", learners ", absl::StrJoin(group.learners(), ","));
  }
  if (group.observers_size() > 0) {
    absl::StrAppend(&text, ", observers ", absl::StrJoin(group.observers(), ","));
  }
  if (!group.configuration_committed()) absl::StrAppend(&text, ", a change is under way");
  return text;
}

// The followers that lack something, as their leader sees it.
std::string DescribeLag(const pb::MetadataNodeStatus::Group& group) {
  std::string text;
  std::map<uint32_t, uint64_t> have;  // in order
  for (const auto& [node, index] : group.match_index()) have[node] = index;
  for (const auto& [node, index] : have) {
    const auto& snapshots = group.need_snapshot();
    const bool snapshot = std::find(snapshots.begin(), snapshots.end(), node) != snapshots.end();
    if (snapshot) absl::StrAppend(&text, ", node ", node, " GETS A SNAPSHOT");
    if (index >= group.commit_index() || snapshot) continue;
    absl::StrAppend(&text, ", node ", node, " LAGS by ", group.last_index() - index);
  }
  return text;
}

void PrintGroups(const MetadataNodes& metadata) {
  std::printf("metadata groups\n");
  const auto views = metadata.LeadersViews();
  for (const GroupId id : metadata.Groups()) {
    const auto view = views.find(id);
    if (view == views.end()) {
      std::printf("  group %-3u NO LEADER\n", id);
      continue;
    }
    const pb::MetadataNodeStatus::Group& group = view->second;
    SafePrintf("  group %-3u node %u leads, term %llu, applied %llu of %llu, rules %u, %s%s\n", id,
               group.leader(), static_cast<unsigned long long>(group.term()),
               static_cast<unsigned long long>(group.applied_index()),
               static_cast<unsigned long long>(group.last_index()), group.rules(),
               DescribeMembers(group), DescribeLag(group));
  }
}

// Hosts that keep their time differ by milliseconds.
constexpr int64_t kClockOffMs = 5'000;

std::string DescribeClock(int64_t ahead_ms) {
  if (std::abs(ahead_ms) < kClockOffMs) return "";
  return absl::StrCat(", ITS CLOCK IS ", std::abs(ahead_ms) / 1000, " s ",
                      ahead_ms > 0 ? "AHEAD" : "BEHIND");
}

std::string DescribeNode(const pb::MetadataNodeStatus& status) {
  if (!status.failure().empty()) return absl::StrCat("OUT OF SERVICE: ", status.failure());
  if (!status.formed())
    return "waits for its peers, or to be added (cluster add-replica, add-node)";
  std::string text = absl::StrCat("in service", DescribeClock(status.clock_off_ms()));
  if (status.full())
    absl::StrAppend(&text, ", DISK FULL (", status.free_bytes() >> 20, " MiB left)");
  for (const auto& group : status.groups()) {
    if (!group.rebuild().empty()) {
      absl::StrAppend(&text, ", group ", group.group(), " IS OUT: ", group.rebuild());
    }
  }
  for (const auto& peer : status.peers()) {
    if (peer.connected() || peer.removed()) continue;
    absl::StrAppend(&text, ", NO CONNECTION to node ", peer.node_id());
    if (!peer.trouble().empty()) absl::StrAppend(&text, " (", peer.trouble(), ")");
  }
  return text;
}

// Whether a majority of the voters of every group can be there.
bool PrintMetadata(const MetadataNodes& metadata) {
  std::printf("metadata nodes\n");
  for (const auto& [node, address] : metadata.addresses()) {
    const auto status = metadata.nodes().find(node);
    const bool answers = status != metadata.nodes().end();
    SafePrintf("  node %-3u %-8s %-22s  %s\n", node, metadata.AzOf(node), address,
               answers ? DescribeNode(status->second) : "DOES NOT ANSWER");
  }
  PrintGroups(metadata);
  std::printf("%s", control::SickParts(metadata).ToText().c_str());
  return metadata.Serve();
}

const char* Describe(pb::NodeStatus status) {
  switch (status) {
    case pb::NODE_UP:
      return "up";
    case pb::NODE_DOWN:
      return "DOWN";
    default:
      return "GONE";
  }
}

std::string DescribeClasses(const pb::DataNode& node) {
  if (node.storage_classes() == 0) return "";
  return ", class " + absl::StrJoin(StorageClassNames(node.storage_classes()), "+");
}

void PrintDataNodes(const pb::ClusterMap& map) {
  std::printf("data nodes (map epoch %llu)\n", static_cast<unsigned long long>(map.epoch()));
  for (const pb::DataNode& node : map.data_nodes()) {
    SafePrintf("  node %-3u %-8s %-22s  %s, %u places%s%s%s\n", node.node_id(), node.az(),
               node.address().empty() ? "in this process" : node.address(), Describe(node.status()),
               control::PlacesOn(map, node.node_id()), DescribeClasses(node),
               node.draining() ? ", drains" : "", node.full() ? ", DISK FULL" : "");
  }
}

void PrintImpossiblePools(const pb::ClusterMap& map) {
  for (const Pool& pool : {Pool{StorageClass::kInfrequentAccess}, Pool{StorageClass::kArchive}}) {
    const absl::Status why = control::CodeOfPool(map, pool).status();
    if (why.ok()) continue;
    SafePrintf("  no file can move to %s: %s\n", pool.Name(), std::string(why.message()));
  }
}

// There are hundreds: what is said of them is how many are alike.
void PrintPlacementGroups(const pb::ClusterMap& map, uint64_t now_ms) {
  std::map<std::string, int> alike;
  int moving = 0;
  for (const pb::PlacementGroup& group : map.placement_groups()) {
    const int up = control::PlacesUp(map, group);
    const bool whole = up == group.node_ids_size();
    ++alike[absl::StrCat(
        pb::Code_Name(group.code()), " for ", Pool::Of(group).Name(), ": ",
        whole ? "whole"
              : absl::StrCat("DEGRADED, ", up, " of ", group.node_ids_size(), " places up"))];
    moving += group.has_move() ? 1 : 0;
  }
  std::printf("placement groups\n");
  for (const auto& [what, groups] : alike) SafePrintf("  %d of %s\n", groups, what);
  PrintImpossiblePools(map);
  for (const auto& [pool, code] : control::FindWiderCodes(map)) {
    SafePrintf("  new data of %s could take less room with %s: openefs cluster widen\n",
               pool.Name(), pb::Code_Name(code));
  }
  const control::MovePlan plan = control::PlanMoves(map, {.now_ms = now_ms});
  if (moving > 0 || plan.places_waiting > 0) {
    std::printf("  %d places move to other data nodes, %u wait for that\n", moving,
                plan.places_waiting);
  }
  for (const auto& [az, nodes] : plan.nodes_needed) {
    SafePrintf("  %s NEEDS %u MORE DATA NODES to take what was lost\n", az, nodes);
  }
}

double MiB(uint64_t bytes) { return static_cast<double>(bytes) / (1 << 20); }

void PrintAbsent(const RepairBacklog& backlog, const pb::ClusterMap& map) {
  for (const auto& [node, groups] : backlog.absent) {
    const std::string who =
        node == 0 ? "NOBODY holds a place" : absl::StrCat("node ", node, " IS NOT THERE");
    SafePrintf("  %s: all blobs of %llu of %d placement groups have a fragment less\n", who,
               static_cast<unsigned long long>(groups), map.placement_groups_size());
  }
}

void PrintQueued(const RepairBacklog& backlog) {
  const uint64_t waiting = backlog.blobs - backlog.blocked;
  if (waiting > 0) {
    std::printf("  %s%llu blobs (%.1f MiB) are being repaired", backlog.more ? "more than " : "",
                static_cast<unsigned long long>(waiting),
                MiB(backlog.bytes - backlog.blocked_bytes));
    if (backlog.bytes_per_second > 0) {
      std::printf(", %.1f MiB/s, done in %llu s", MiB(backlog.bytes_per_second),
                  static_cast<unsigned long long>(backlog.SecondsLeft()));
    }
    std::printf("\n");
  }
  if (backlog.blocked > 0) {
    std::printf("  %s%llu blobs (%.1f MiB) WAIT FOR NODES that are down\n",
                backlog.more ? "more than " : "", static_cast<unsigned long long>(backlog.blocked),
                MiB(backlog.blocked_bytes));
  }
}

void PrintRepairs(const RepairBacklog& backlog, const pb::ClusterMap& map) {
  std::printf("repair\n");
  if (backlog.Nothing()) std::printf("  nothing waits\n");
  PrintQueued(backlog);
  PrintAbsent(backlog, map);
}

void PrintNameClashes(const std::vector<pb::NameClash>& clashes) {
  if (clashes.empty()) return;
  std::printf("clients\n");
  for (const pb::NameClash& clash : clashes) {
    SafePrintf(
        "  %s and %s HAVE THE SAME NAME, \"%s\", and end each other's sessions (%u s ago): give "
        "each "
        "its own host name or nfs4_unique_id\n",
        clash.address(), clash.other_address(), absl::CHexEscape(clash.owner()),
        clash.seconds_ago());
  }
}

void PrintRootKey(const control::RootKeyState& state) {
  std::printf("root key\n");
  if (!state.encrypts) {
    std::printf("  there is none: nothing is encrypted on the cluster's disks\n");
    return;
  }
  if (!state.saved) {
    std::printf(
        "  NOBODY HAS SAVED IT: whoever loses it loses everything (openefs cluster backup-keys)\n");
  }
  if (state.records_need_old || !state.nodes_need_old.empty()) {
    SafePrintf("  is being changed: the old one is still needed by%s%s%s\n",
               state.records_need_old ? " records of the cluster" : "",
               state.nodes_need_old.empty() ? "" : " metadata nodes ",
               absl::StrJoin(state.nodes_need_old, ","));
  } else if (state.silent_nodes.empty()) {
    std::printf("  one, for everything\n");
  }
  if (!state.silent_nodes.empty()) {
    SafePrintf("  keep older ones: metadata nodes %s do not answer, and may need them\n",
               absl::StrJoin(state.silent_nodes, ","));
  }
}

struct StatusOptions {
  ClusterLocation location;
  bool json = false;
};

// What only a majority of the metadata nodes can tell.
struct SharedState {
  pb::ClusterState cluster;
  RepairBacklog backlog;
  std::vector<pb::NameClash> clashes;
  control::RootKeyState root_key;
};

// Counts again after a moment where something can be repaired, to see how fast that goes.
absl::StatusOr<RepairBacklog> WatchRepairs(metadata::MetadataClient& client,
                                           const pb::ClusterState& cluster) {
  constexpr auto kLookAgainAfter = std::chrono::seconds(2);
  const auto signal = std::make_shared<StopSignal>();
  const int64_t first_ms = SystemClock::Get()->MonotonicMs();
  const absl::StatusOr<RepairBacklog> first = control::CountRepairs(signal, client, cluster);
  if (!first.ok() || first->blobs == first->blocked || first->more) return first;
  std::this_thread::sleep_for(kLookAgainAfter);
  const int64_t now_ms = SystemClock::Get()->MonotonicMs();
  absl::StatusOr<RepairBacklog> backlog = control::CountRepairs(signal, client, cluster);
  if (backlog.ok()) backlog->CompareWith(*first, now_ms - first_ms);
  return backlog;
}

absl::StatusOr<SharedState> ReadSharedState(const MetadataNodes& metadata,
                                            ClusterConnection& cluster) {
  absl::StatusOr<pb::ClusterState> state = control::GetClusterState(*cluster.client);
  if (!state.ok()) return state.status();
  absl::StatusOr<RepairBacklog> backlog = WatchRepairs(*cluster.client, *state);
  if (!backlog.ok()) return backlog.status();
  metadata::RecordStore records(cluster.client.get());
  absl::StatusOr<control::RootKeyState> root_key = control::ReadRootKeyState(records, metadata);
  if (!root_key.ok()) return root_key.status();
  return SharedState{*std::move(state), *backlog,
                     control::FindNameClashes(std::make_shared<StopSignal>(), *cluster.client),
                     *std::move(root_key)};
}

void PrintFileSystems(const MetadataNodes& metadata, const pb::ClusterState& cluster) {
  std::printf("file systems\n");
  const auto led = metadata.LeadersViews();
  const auto trouble = [&led](GroupId group) {
    return led.contains(group) ? "" : ", WHICH HAS NO LEADER";
  };
  std::map<std::pair<std::string, GroupId>, std::vector<uint32_t>> shards;
  for (const pb::FileSystem& fs : cluster.file_systems()) {
    if (IsSharded(fs.fs_id()) && !fs.has_migration()) {
      shards[{fs.name().substr(0, fs.name().find('/')), fs.groups(0)}].push_back(
          ShardNumber(fs.fs_id()));
      continue;
    }
    SafePrintf("  %s  in group %u%s%s%s\n", fs.name(), fs.groups(0), trouble(fs.groups(0)),
               fs.has_migration() ? "; it " : "", control::DescribeMigration(fs));
  }
  for (const auto& [place, numbers] : shards) {
    SafePrintf("  %s  in group %u%s: shards %s\n", place.first, place.second, trouble(place.second),
               absl::StrJoin(numbers, " "));
  }
}

absl::Status PrintStatus(const MetadataNodes& metadata, ClusterConnection& cluster) {
  if (!PrintMetadata(metadata)) {
    return absl::UnavailableError(
        "too few metadata replicas answer: the cluster waits until a majority is back");
  }
  const absl::StatusOr<SharedState> state = ReadSharedState(metadata, cluster);
  if (!state.ok()) return state.status();
  PrintDataNodes(state->cluster.map());
  PrintPlacementGroups(state->cluster.map(), state->cluster.time_ms());
  PrintRepairs(state->backlog, state->cluster.map());
  PrintFileSystems(metadata, state->cluster);
  PrintRootKey(state->root_key);
  PrintNameClashes(state->clashes);
  return absl::OkStatus();
}

// The error is told on standard error besides, as by the other form.
absl::Status PrintStatusJson(const MetadataNodes& metadata, ClusterConnection& cluster) {
  const absl::StatusOr<SharedState> state = ReadSharedState(metadata, cluster);
  boost::json::object status =
      state.ok()
          ? control::DescribeCluster(metadata, &state->cluster, &state->backlog, state->clashes)
          : control::DescribeCluster(metadata, nullptr, nullptr);
  if (state.ok()) status["root_key"] = control::Describe(state->root_key);
  std::printf("%s\n", EscapeUnprintableInJson(boost::json::serialize(status)).c_str());
  return state.status();
}

int RunClusterStatus(const StatusOptions& options) {
  absl::StatusOr<ClusterConnection> cluster = ConnectToCluster(options.location);
  if (!cluster.ok()) return ReportError(cluster.status());
  const absl::StatusOr<control::ReplicaAdmin> admin = ConnectToReplicas(options.location);
  if (!admin.ok()) return ReportError(admin.status());
  const absl::Status status =
      options.json ? PrintStatusJson(*admin, *cluster) : PrintStatus(*admin, *cluster);
  return status.ok() ? 0 : ReportError(status);
}

}  // namespace

void AddClusterStatusCommand(CLI::App& cluster, int* exit_code) {
  auto options = std::make_shared<StatusOptions>();
  CLI::App* status =
      cluster.add_subcommand("status", "Shows who leads, what is down and how far repair is");
  AddClusterLocationOptions(*status, &options->location);
  status->add_flag("--json", options->json, "One line of JSON, for programs");
  status->callback([options, exit_code] { *exit_code = RunClusterStatus(*options); });
}

}  // namespace openefs::cli
