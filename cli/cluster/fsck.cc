// `openefs fsck`: whether everything in the metadata agrees, and with --data whether data nodes
// have what it refers to.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <memory>
#include <thread>

#include "absl/strings/str_cat.h"
#include "cli/bucket/bucket_check.h"
#include "cli/cluster/damage_report.h"
#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "common/calls/channel.h"
#include "common/clock.h"
#include "common/config/role_config.h"
#include "common/crypto/root_key.h"
#include "common/file_system.h"
#include "common/limits.h"
#include "common/resource_limits.h"
#include "control/cluster/placement/fragment_places.h"
#include "control/cluster/repair/data_check.h"
#include "control/health/status/record_check.h"
#include "host/connection/cluster_connection.h"
#include "host/connection/remote_blobs.h"
#include "host/recovery/check_nodes.h"
#include "metadata/client/record_store.h"
#include "metadata/service/offline_check.h"
#include "proto/metadata.pb.h"

namespace openefs::cli {
namespace {

// Exit codes, as docs/operators/recovery.md has them.
constexpr int kClean = 0;
constexpr int kProblems = 1;
constexpr int kNotChecked = 2;

constexpr int64_t kCallTimeoutMs = 5'000;
constexpr int64_t kPollMs = 500;

// Of an offline check. It leaves room on the scratch disk for the host's other roles.
constexpr uint64_t kScratchReserveBytes = uint64_t{512} << 20;
constexpr uint64_t kOfflineCacheBytes = uint64_t{64} << 20;
constexpr uint64_t kMostFsckMemoryMib = 1 << 22;

struct FsckOptions {
  std::string store;  // a stopped node's data directory; empty: ask running ones
  std::string root_key_file;
  uint64_t memory_mib = DefaultFsckMemoryBytes() >> 20;
  std::string scratch_directory = metadata::CheckOptions().scratch_directory;
  ClusterLocation location;
  NodeId node = 0;  // 0: all
  bool data = false;
  bool files = false;
  bool download = false;
};

// Collects what the program ends with.
class Outcome {
 public:
  void Report(const std::string& what, const metadata::CheckReport& report) {
    if (!report.complete) {
      const std::string why = report.failure.empty() ? "the check was interrupted" : report.failure;
      return NotChecked(what, absl::UnavailableError(why));
    }
    for (const std::string& problem : report.problems) {
      SafePrintf("%s: %s\n", what, problem);
    }
    SafePrintf(
        "%s: entry %llu: %llu problems in %llu rows: %llu file systems, %llu inodes, "
        "%llu names, %llu extents, %llu blobs, %llu clients, %llu opens and locks\n",
        what, Number(report.applied_index), Number(report.problem_count), Number(report.rows),
        Number(report.file_systems), Number(report.inodes), Number(report.entries),
        Number(report.extents), Number(report.blobs), Number(report.clients),
        Number(report.states));
    if (report.partial_file_systems != 0) {
      SafePrintf("%s: not checked: %llu migrating file systems, and all clients\n", what,
                 Number(report.partial_file_systems));
    }
    problems_ |= report.problem_count != 0;
  }
  void Damaged(const std::string& what, const absl::Status& status) {
    SafePrintf("%s: %s\n", what, std::string(status.message()));
    problems_ = true;
  }
  void NotChecked(const std::string& what, const absl::Status& status) {
    (void)ReportError(absl::UnavailableError(absl::StrCat(what, ": ", status.message())));
    not_checked_ = true;
  }
  int code() const { return problems_ ? kProblems : not_checked_ ? kNotChecked : kClean; }

 private:
  static unsigned long long Number(uint64_t number) { return number; }
  bool problems_ = false;
  bool not_checked_ = false;
};

// Of the file that was named, or that the node's configuration names.
absl::StatusOr<RootKeyPtr> FindRootKey(const FsckOptions& options) {
  if (!options.root_key_file.empty() || options.location.config.empty()) {
    return LoadRootKey(options.root_key_file);
  }
  const absl::StatusOr<RoleConfig> config =
      LoadRoleConfig(Role::kMetadata, options.location.config);
  if (!config.ok()) return config.status();
  return LoadRootKey(config->root_key_file);
}

metadata::CheckOptions OfflineOptions(const FsckOptions& options) {
  const auto has_room = [directory = options.scratch_directory] {
    // A disk that does not say is taken to have room: the write then tells what is wrong.
    return PosixFileSystem()->FreeBytes(directory).value_or(UINT64_MAX) > kScratchReserveBytes;
  };
  return {.memory_bytes = options.memory_mib << 20,
          .scratch_directory = options.scratch_directory,
          .has_room = has_room};
}

int CheckOffline(const FsckOptions& options) {
  const absl::StatusOr<RootKeyPtr> root_key = FindRootKey(options);
  if (!root_key.ok()) {
    (void)ReportError(root_key.status());
    return kNotChecked;
  }
  metadata::SetRocksCacheBytes(FitToMemoryLimit(kOfflineCacheBytes, /*divisor=*/8));
  Outcome outcome;
  const absl::Status opened = metadata::CheckStoppedNode(
      options.store,
      [&outcome](GroupId group, const absl::StatusOr<metadata::CheckReport>& report) {
        const std::string what = absl::StrCat("group ", group);
        if (report.ok()) return outcome.Report(what, *report);
        if (absl::IsDataLoss(report.status())) return outcome.Damaged(what, report.status());
        outcome.NotChecked(what, report.status());
      },
      *root_key, OfflineOptions(options));
  if (!opened.ok()) {
    (void)ReportError(opened);
    return kNotChecked;
  }
  return outcome.code();
}

metadata::CheckReport ToReport(const pb::StoreCheckStatus& status) {
  metadata::CheckReport report;
  report.applied_index = status.applied_index();
  report.rows = status.rows();
  report.file_systems = status.file_systems();
  report.partial_file_systems = status.partial_file_systems();
  report.inodes = status.inodes();
  report.entries = status.entries();
  report.extents = status.extents();
  report.blobs = status.blobs();
  report.clients = status.clients();
  report.states = status.states();
  report.lock_ranges = status.lock_ranges();
  report.complete = status.complete();
  report.failure = status.failure();
  report.problem_count = status.problem_count();
  report.problems.assign(status.problems().begin(), status.problems().end());
  return report;
}

// What the EFS API has written down, which all metadata nodes have alike.
void CheckApiRecords(metadata::MetadataClient* client, Outcome* outcome) {
  constexpr char kWhat[] = "records of the API";
  metadata::RecordStore store(client);
  const absl::StatusOr<control::RecordCheck> check = control::CheckRecords(store);
  if (!check.ok()) return outcome->NotChecked(kWhat, check.status());
  for (const std::string& problem : check->problems) {
    outcome->Damaged(kWhat, absl::DataLossError(problem));
  }
  std::printf("%s: %zu problems in %zu records\n", kWhat, check->problems.size(), check->records);
}

// Calls fail at once until a channel is up, and a busy host can need seconds for the handshake.
void AwaitConnections(control::MetadataNodes& nodes) {
  const Clock& clock = *SystemClock::Get();
  const int64_t end_ms = clock.MonotonicMs() + kCallTimeoutMs;
  nodes.Refresh();
  while (nodes.nodes().size() < nodes.addresses().size() && clock.MonotonicMs() < end_ms) {
    std::this_thread::sleep_for(std::chrono::milliseconds(kPollMs));
    nodes.Refresh();
  }
}

int CheckLive(const FsckOptions& options) {
  absl::StatusOr<ClusterConnection> cluster = ConnectToCluster(options.location);
  if (!cluster.ok()) {
    (void)ReportError(cluster.status());
    return kNotChecked;
  }
  Outcome outcome;
  std::map<NodeId, std::string> configured;
  for (const RoleAddress& node : cluster->metadata_nodes) configured[node.node_id] = node.address;
  control::MetadataNodes nodes(configured, cluster->security);
  AwaitConnections(nodes);
  std::map<NodeId, calls::Caller*> chosen;
  for (const auto& [node, address] : nodes.addresses()) {
    if (options.node == 0 || options.node == node) chosen[node] = nodes.ChannelTo(node);
  }
  CheckMetadataNodes(chosen, [&outcome](const std::string& what, const auto& status) {
    if (!status.ok()) return outcome.NotChecked(what, status.status());
    outcome.Report(what, ToReport(*status));
  });
  if (chosen.empty()) {
    outcome.NotChecked(absl::StrCat("node ", options.node),
                       absl::NotFoundError("there is no such metadata node"));
  }
  if (options.node == 0) CheckApiRecords(cluster->client.get(), &outcome);
  return outcome.code();
}

const char* StateOf(const pb::ClusterMap& map, NodeId id) {
  const pb::DataNode* node = control::FindDataNode(map, id);
  if (node == nullptr || node->status() == pb::NODE_GONE) return "gone";
  return node->status() == pb::NODE_UP ? "up but not responding" : "down";
}

int CheckBlobData(const FsckOptions& options) {
  absl::StatusOr<ClusterConnection> cluster = ConnectToCluster(options.location);
  absl::StatusOr<control::DataCheck> check =
      cluster.ok() ? control::CheckData(*cluster->client, *MakeRemoteBlobClient(cluster->security),
                                        RemoteDataNodes(cluster->security))
                   : absl::StatusOr<control::DataCheck>(cluster.status());
  if (!check.ok()) {
    (void)ReportError(check.status());
    return kNotChecked;
  }
  for (const auto& [node, fragments] : check->missing) {
    std::printf("data node %u lacks %llu fragments\n", node,
                static_cast<unsigned long long>(fragments));
  }
  for (const auto& [node, blobs] : check->unheard) {
    if (blobs == 0) continue;
    std::printf("data node %u is %s: it holds fragments of %llu blobs\n", node,
                StateOf(check->map, node), static_cast<unsigned long long>(blobs));
  }
  if (check->garbage > 0) {
    std::printf("%llu unreferenced fragments await garbage collection\n",
                static_cast<unsigned long long>(check->garbage));
  }
  if (check->uncommitted > 0) {
    std::printf(
        "%llu fragments belong to unfinished or failed writes; the grace period is %d hours\n",
        static_cast<unsigned long long>(check->uncommitted),
        static_cast<int>(kBlobOrphanMs / 3'600'000));
  }
  SafePrintf("%s\n", Verdict(*check));
  std::fflush(stdout);
  const auto objects = CheckBucketData(options.location, options.download);
  if (!objects.ok()) (void)ReportError(objects.status());
  if (objects.ok()) check->unreadable_blobs.insert(objects->begin(), objects->end());
  absl::StatusOr<bool> has_damaged_files = false;
  if (options.files || check->unreadable > 0 || !check->unreadable_blobs.empty())
    has_damaged_files = ReportDamagedFiles(*cluster->client, *check);
  if (!has_damaged_files.ok()) (void)ReportError(has_damaged_files.status());
  if (check->lacking + check->vacant > 0 || has_damaged_files.value_or(false)) return kProblems;
  if (!has_damaged_files.ok() || !objects.ok()) return kNotChecked;
  const bool heard_all = std::all_of(check->unheard.begin(), check->unheard.end(),
                                     [](const auto& node) { return node.second == 0; });
  return heard_all ? kClean : kNotChecked;
}

int RunFsck(const FsckOptions& options) {
  if (options.data) return CheckBlobData(options);
  return options.store.empty() ? CheckLive(options) : CheckOffline(options);
}

}  // namespace

void AddFsckCommand(CLI::App& app, int* exit_code) {
  auto options = std::make_shared<FsckOptions>();
  CLI::App* fsck = app.add_subcommand(
      "fsck", "Check the metadata of a running cluster or of a stopped metadata node");
  CLI::Option* store = fsck->add_option("--store", options->store,
                                        "Check this data directory of a stopped metadata node");
  fsck->add_option("--root-key-file", options->root_key_file,
                   "With --store: the root key of the cluster, if --config does not name it")
      ->envname("OPENEFS_ROOT_KEY_FILE");
  fsck->add_option("--memory-mib", options->memory_mib,
                   "With --store: memory for the check; the rest is sorted in --scratch-dir")
      ->check(CLI::Range(kMinFsckMemoryBytes >> 20, kMostFsckMemoryMib))
      ->capture_default_str()
      ->needs(store);
  fsck->add_option("--scratch-dir", options->scratch_directory,
                   "With --store: directory for the check's temporary files")
      ->check(CLI::ExistingDirectory)
      ->capture_default_str()
      ->needs(store);
  AddClusterLocationOptions(*fsck, &options->location);
  CLI::Option* node = fsck->add_option("--node", options->node,
                                       "Check only this metadata node of a running cluster");
  fsck->add_flag("--data", options->data,
                 "Check file data instead: find missing fragments and queue them for repair")
      ->excludes(store)
      ->excludes(node);
  fsck->add_flag(
          "--files", options->files,
          "With --data: also name the files that lost data in a salvage or a partial restore")
      ->needs("--data");
  fsck->add_flag("--download", options->download,
                 "With --data: also download all objects of the bucket, and verify their bytes")
      ->needs("--data");
  fsck->callback([fsck, options, exit_code] {
    // A store may be of any cluster, so this host's configuration says nothing about it.
    if (!options->store.empty() && fsck->count("--config") == 0) options->location.config.clear();
    *exit_code = RunFsck(*options);
  });
}

}  // namespace openefs::cli
