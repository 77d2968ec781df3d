// `openefs replication delete`: ends a replication, which is how one fails over.
#include <CLI/CLI.hpp>
#include <chrono>
#include <cstdio>
#include <memory>
#include <thread>

#include "cli/input/command.h"
#include "cli/input/efs_command.h"
#include "cli/output/access_notice.h"
#include "cli/output/notice.h"
#include "cli/output/safe_printf.h"
#include "common/return_if_error.h"
#include "control/file_systems/replication/configuration.h"

namespace openefs::cli {
namespace {

struct ReplicationDeleteOptions : EfsOptions {
  std::string file_system;
  bool local_only = false;
};

// Undoing a partial sync takes as long as the sync was large, so there is no deadline.
absl::Status AwaitWritable(EfsCalls& calls, const std::string& id) {
  constexpr int64_t kLookEveryMs = 200;
  for (int64_t waited_ms = 0;; waited_ms += kLookEveryMs) {
    const auto file_system = calls.ReadFileSystem(id);
    if (!file_system.ok() || !file_system->replication_destination()) return file_system.status();
    if (waited_ms == kAnnounceWaitMs)
      std::fputs("waiting for a control node to return to the last finished sync\n", stderr);
    std::this_thread::sleep_for(std::chrono::milliseconds(kLookEveryMs));
  }
}

absl::Status RunReplicationDelete(EfsCalls& calls, const ReplicationDeleteOptions& options) {
  if (!options.local_only) OPENEFS_RETURN_IF_ERROR(calls.FindKeys(options.location));
  const auto id = calls.FindFileSystem(options.file_system);
  if (!id.ok()) return id.status();
  const auto found = calls.Call("DescribeReplicationConfigurations", {{"FileSystemId", *id}});
  if (!found.ok()) return found.status();
  const boost::json::value& destination = found->at("Replications").at(0).at("Destinations").at(0);
  const auto deleted = calls.Call(
      "DeleteReplicationConfiguration",
      {{"SourceFileSystemId", *id},
       {"DeletionMode", options.local_only ? "LOCAL_CONFIGURATION_ONLY" : "ALL_CONFIGURATIONS"}});
  if (!deleted.ok()) return deleted.status();

  const std::string destination_id = TextOf(destination, "FileSystemId");
  std::string outcome = options.local_only ? "was not told" : "becomes writable";
  if (TextOf(destination, "Region") == calls.network().region &&
      TextOf(destination, "OwnerId") == calls.account()) {
    OPENEFS_RETURN_IF_ERROR(AwaitWritable(calls, destination_id));
    const std::string lag = TextOf(destination, "TimeSinceLastSync");
    outcome =
        "is writable; " + (lag.empty() ? "no sync had finished" : "it was " + lag + " s behind");
    if (const boost::json::value* partial = destination.as_object().if_contains("Partial")) {
      outcome = "is writable; its last sync was partial (unreadable files: " +
                TextOf(*partial, "LostFileCount") + ")";
    }
  }
  if (options.json) return absl::OkStatus();
  SafePrintf("replication deleted; %s %s\n", destination_id, outcome);
  if (const auto* synced_s = destination.as_object().if_contains("LastReplicatedTimestamp")) {
    const absl::Time expiry = absl::FromUnixSeconds(synced_s->to_number<int64_t>()) +
                              absl::Milliseconds(control::kFailbackWindowMs);
    PrintNotice("The snapshots for an incremental failback will be deleted at about " +
                UtcMinuteText(expiry) + ".");
  }
  PrintInheritedAccessNotice(calls, destination_id);
  return absl::OkStatus();
}

}  // namespace

void AddReplicationDeleteCommand(CLI::App& replication, int* exit_code) {
  auto options = std::make_shared<ReplicationDeleteOptions>();
  CLI::App* remove = replication.add_subcommand(
      "delete", "Fail over: end a replication and make its destination writable");
  remove->add_option("file-system", options->file_system, "Id or name of either side")->required();
  remove->add_flag("--local-only", options->local_only,
                   "End only this side, without asking the peer or the other account");
  AddEfsOptions(*remove, options.get());
  AddAccountOption(*remove, options.get());
  remove->callback([options, exit_code] {
    *exit_code = RunEfsCommand(
        *options, [&](EfsCalls& calls) { return RunReplicationDelete(calls, *options); });
  });
}

}  // namespace openefs::cli
