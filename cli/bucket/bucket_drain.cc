// `openefs cluster bucket drain`: returns all cold data to the disks, and ends the bucket's use.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "host/stores/bucket_command.h"
#include "cli/input/command.h"
#include "cli/input/confirm.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "common/assign_or_return.h"
#include "common/byte_size.h"
#include "common/return_if_error.h"
#include "control/file_systems/bucket/bucket_records.h"
#include "control/file_systems/bucket/object_comparison.h"
#include "control/file_systems/provisioning/transfer_room.h"
#include "control/health/status/bucket_status.h"

namespace openefs::cli {
namespace {

constexpr int64_t kDrainPollMs = 1'000;
constexpr int64_t kDrainLineMs = 5'000;

absl::Status CheckDisksHaveRoom(control::JobContext& context, uint64_t bytes) {
  const pb::ClusterMap& map = context.cluster->map();
  std::vector<Pool> cold = {{StorageClass::kInfrequentAccess}, {StorageClass::kArchive}};
  for (const pb::PlacementGroup& group : map.placement_groups()) {
    const Pool pool{StorageClass::kInfrequentAccess, group.zone()};
    if (std::ranges::count(cold, pool) == 0) cold.push_back(pool);
  }
  const uint64_t room = control::PoolRoom(map, control::SurveyDisksFor(context)(), cold,
                                          control::PoolRoom::Space::kAfterCompaction)
                            .Of(cold);
  if (bytes <= room) return absl::OkStatus();
  return absl::ResourceExhaustedError(
      absl::StrCat("files have ", ByteSizeText(bytes), " in the bucket, and the disks of the cold ",
                   "classes have room for ", ByteSizeText(room), ": add disks first"));
}

absl::Status BeginDrain(BucketCommand& command, const std::string& url, bool yes) {
  control::JobContext& context = command.context();
  OPENEFS_ASSIGN_OR_RETURN(const pb::ObjectCount live, control::CountLiveObjects(context));
  OPENEFS_RETURN_IF_ERROR(CheckDisksHaveRoom(context, live.bytes()));
  SafePrintf("This downloads %s from %s to the disks.\n", ByteSizeText(live.bytes()), url);
  std::fflush(stdout);
  if (!yes && live.objects() > 0) OPENEFS_RETURN_IF_ERROR(ConfirmByTyping("drain"));
  return control::ChangeBucket(context.metadata, context.signal, command.map().bucket(),
                               pb::SetBucket::DRAIN);
}

// The control nodes do the work, so an outage of the metadata only delays the next line.
absl::Status FollowDrain(BucketCommand& command) {
  control::JobContext& context = command.context();
  std::string shown;
  for (int64_t next_line_ms = 0;; context.signal->Sleep(kDrainPollMs)) {
    const absl::StatusOr<uint64_t> now_ms = control::TakeNewestState(context);
    if (!now_ms.ok()) continue;
    if (!command.map().has_bucket()) return absl::OkStatus();
    if (!command.map().bucket().draining())
      return absl::AbortedError("`openefs cluster bucket set` has stopped the draining");
    const auto report =
        control::ReadBucketReport(command.records(), command.map().bucket(), *now_ms);
    if (!report.ok() || context.clock.MonotonicMs() < next_line_ms) continue;
    const std::string line = control::DescribeDrain(*report);
    if (std::exchange(shown, line) == line) continue;
    SafePrintf("%s\n", line);
    std::fflush(stdout);
    next_line_ms = context.clock.MonotonicMs() + kDrainLineMs;
  }
}

}  // namespace

absl::Status RunBucketDrain(const BucketDrainOptions& options) {
  OPENEFS_ASSIGN_OR_RETURN(const auto command, BucketCommand::Connect(options.location));
  if (!command->map().has_bucket()) {
    SafePrintf("this cluster has no bucket; all its data is on its disks\n");
    return absl::OkStatus();
  }
  OPENEFS_ASSIGN_OR_RETURN(
      const control::BucketReport report,
      control::ReadBucketReport(command->records(), command->map().bucket(), 0));
  const std::string& url = report.bucket.location().url();
  if (!command->map().bucket().draining())
    OPENEFS_RETURN_IF_ERROR(BeginDrain(*command, url, options.yes));
  if (options.no_wait) {
    SafePrintf("the bucket is draining; `openefs cluster status` shows the progress\n");
    return absl::OkStatus();
  }
  OPENEFS_RETURN_IF_ERROR(FollowDrain(*command));
  SafePrintf("All data is on the disks, and the cluster no longer uses %s.\n", url);
  // The record outlasts the drain. A copy of the cluster that is off, or new, has left no trace.
  const auto after = control::ReadBucketReport(command->records(), command->map().bucket(), 0);
  if (after.value_or(report).sweep.stop() != pb::BucketSweep::NONE) {
    SafePrintf(
        "Do not delete its objects: a clone of this cluster, or its state before a recovery,\n"
        "keeps files in them.\n");
  } else {
    SafePrintf(
        "Its objects remain. A recovery may need them for a week, and a clone of this cluster\n"
        "or the original of this clone needs them until it has drained the bucket too.\n");
  }
  return absl::OkStatus();
}

void AddBucketDrainCommand(CLI::App& bucket, int* exit_code) {
  auto options = std::make_shared<BucketDrainOptions>();
  CLI::App* command = bucket.add_subcommand(
      "drain",
      "Return all cold data to the disks, and stop using the bucket. It goes on if this command "
      "is interrupted; repeat it to see the progress");
  command->add_flag("--yes", options->yes, "Do not ask");
  command->add_flag("--no-wait", options->no_wait, "Return as soon as it has begun");
  AddClusterLocationOptions(*command, &options->location);
  command->callback([options, exit_code] {
    const absl::Status status = RunBucketDrain(*options);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
