// `openefs snapshot restore`: a file system returns to a snapshot, atomically and with a way back.
#include <CLI/CLI.hpp>
#include <chrono>
#include <memory>
#include <thread>

#include "cli/input/command.h"
#include "cli/input/efs_command.h"
#include "cli/output/notice.h"
#include "cli/output/safe_printf.h"
#include "common/clock.h"
#include "control/health/status/phrases.h"

namespace openefs::cli {
namespace {

constexpr auto kRestorePoll = std::chrono::milliseconds(200);
constexpr int64_t kRestoreProgressMs = 3'000;
constexpr int64_t kRestoreSilenceMs = 60'000;

struct SnapshotRestoreOptions : EfsOptions {
  std::string file_system;
  std::string snapshot;
  bool no_wait = false;
};

void ShowRestoreProgress(const boost::json::object& restore) {
  if (restore.at("Status") == "PENDING") {
    absl::FPrintF(stderr, "Waiting for a control node to count the changes\n");
    return;
  }
  const boost::json::value* seconds = restore.if_contains("SecondsLeft");
  absl::FPrintF(stderr, "Restoring: %s%%, %s\n", TextOf(restore, "PercentDone"),
                control::TimeLeftText(seconds != nullptr ? seconds->to_number<uint64_t>() : 0));
}

absl::StatusOr<boost::json::object> AwaitSnapshotRestore(EfsCalls& calls,
                                                         const boost::json::object& begun) {
  int64_t heard_ms = SystemClock::Get()->MonotonicMs();
  int64_t shown_ms = heard_ms;
  while (true) {
    std::this_thread::sleep_for(kRestorePoll);
    auto restore =
        calls.Call("DescribeSnapshotRestore", {{"FileSystemId", begun.at("FileSystemId")}});
    const int64_t now_ms = SystemClock::Get()->MonotonicMs();
    if (!restore.ok() && now_ms > heard_ms + kRestoreSilenceMs) return restore;
    if (!restore.ok()) continue;
    heard_ms = now_ms;
    if (restore->at("SafetySnapshotId") != begun.at("SafetySnapshotId"))
      return absl::AbortedError("this restore has ended, and somebody has started another one");
    if (restore->at("Status") == "COMPLETED") return restore;
    if (restore->at("Status") == "FAILED") {
      return absl::AbortedError("the restore failed and has changed nothing: " +
                                TextOf(*restore, "StatusMessage"));
    }
    if (now_ms < shown_ms + kRestoreProgressMs) continue;
    shown_ms = now_ms;
    ShowRestoreProgress(*restore);
  }
}

void PrintRestoreQuotas(const std::string& heading, const boost::json::value* quotas) {
  if (quotas == nullptr) return;
  SafePrintf("%s:\n", heading);
  const boost::json::array& directories = quotas->at("Directories").as_array();
  for (const boost::json::value& directory : directories)
    SafePrintf("  %s\n", std::string(directory.as_string()));
  const size_t others = quotas->at("Count").to_number<size_t>() - directories.size();
  if (others > 0) SafePrintf("  and %d more\n", others);
}

absl::Status RunSnapshotRestore(EfsCalls& calls, const SnapshotRestoreOptions& options) {
  const auto id = calls.FindFileSystem(options.file_system);
  if (!id.ok()) return id.status();
  auto restore =
      calls.Call("RestoreSnapshot", {{"FileSystemId", *id}, {"SnapshotId", options.snapshot}});
  if (restore.ok() && !options.no_wait) restore = AwaitSnapshotRestore(calls, *restore);
  if (!restore.ok()) return restore.status();
  if (options.json) {
    PrintJson(*restore);
    return absl::OkStatus();
  }
  PrintRestoreQuotas("Quotas deleted with directories that the snapshot lacks",
                     restore->if_contains("DeletedQuotas"));
  PrintRestoreQuotas("Quotas restored with their directories",
                     restore->if_contains("RestoredQuotas"));
  const std::string account =
      options.account == EfsOptions().account ? "" : " --account " + options.account;
  SafePrintf("%s %s restored to %s. To undo that:\n  openefs snapshot restore %s %s%s\n", *id,
             std::string(options.no_wait ? "is being" : "is"), options.snapshot, *id,
             TextOf(*restore, "SafetySnapshotName"), account);
  PrintNotice(TextOf(*restore, "SafetySnapshotName") + " stays until you delete it.");
  return absl::OkStatus();
}

}  // namespace

void AddSnapshotRestoreCommand(CLI::App& snapshot, int* exit_code) {
  auto options = std::make_shared<SnapshotRestoreOptions>();
  CLI::App* restore = snapshot.add_subcommand(
      "restore", "Return a file system to a snapshot, keeping its present state in a new one");
  restore->add_option("file-system", options->file_system, "Id or name; stop its writers first")
      ->required();
  restore->add_option("snapshot", options->snapshot, "Id or name")->required();
  restore->add_flag("--no-wait", options->no_wait, "Return once the restore is requested");
  AddEfsOptions(*restore, options.get());
  AddAccountOption(*restore, options.get());
  restore->callback([options, exit_code] {
    *exit_code = RunEfsCommand(
        *options, [&](EfsCalls& calls) { return RunSnapshotRestore(calls, *options); });
  });
}

}  // namespace openefs::cli
