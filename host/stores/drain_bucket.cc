#include "host/stores/drain_bucket.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "common/assign_or_return.h"
#include "common/byte_size.h"
#include "common/return_if_error.h"
#include "control/file_systems/bucket/bucket_records.h"
#include "control/file_systems/bucket/object_comparison.h"
#include "control/file_systems/provisioning/transfer_room.h"
#include "control/health/status/bucket_status.h"
#include "host/stores/bucket_command.h"

namespace openefs {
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

absl::Status BeginDrain(BucketCommand& command, const std::string& url,
                        const BucketDrainOptions& options, Remarks& remarks) {
  control::JobContext& context = command.context();
  OPENEFS_ASSIGN_OR_RETURN(const pb::ObjectCount live, control::CountLiveObjects(context));
  OPENEFS_RETURN_IF_ERROR(CheckDisksHaveRoom(context, live.bytes()));
  remarks.Say(
      absl::StrFormat("This downloads %s from %s to the disks.", ByteSizeText(live.bytes()), url));
  if (options.confirm && live.objects() > 0) OPENEFS_RETURN_IF_ERROR(options.confirm());
  return control::ChangeBucket(context.metadata, context.signal, command.map().bucket(),
                               pb::SetBucket::DRAIN);
}

// The control nodes do the work, so an outage of the metadata only delays the next line.
absl::Status FollowDrain(BucketCommand& command, Remarks& remarks) {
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
    remarks.Say(line);
    next_line_ms = context.clock.MonotonicMs() + kDrainLineMs;
  }
}

}  // namespace

absl::Status RunBucketDrain(const BucketDrainOptions& options, Remarks& remarks) {
  OPENEFS_ASSIGN_OR_RETURN(const auto command, BucketCommand::Connect(options.location));
  if (!command->map().has_bucket()) {
    remarks.Say("this cluster has no bucket; all its data is on its disks");
    return absl::OkStatus();
  }
  OPENEFS_ASSIGN_OR_RETURN(
      const control::BucketReport report,
      control::ReadBucketReport(command->records(), command->map().bucket(), 0));
  const std::string& url = report.bucket.location().url();
  if (!command->map().bucket().draining())
    OPENEFS_RETURN_IF_ERROR(BeginDrain(*command, url, options, remarks));
  if (options.no_wait) {
    remarks.Say("the bucket is draining; `openefs cluster status` shows the progress");
    return absl::OkStatus();
  }
  OPENEFS_RETURN_IF_ERROR(FollowDrain(*command, remarks));
  remarks.Say(absl::StrFormat("All data is on the disks, and the cluster no longer uses %s.", url));
  // The record outlasts the drain. A copy of the cluster that is off, or new, has left no trace.
  const auto after = control::ReadBucketReport(command->records(), command->map().bucket(), 0);
  if (after.value_or(report).sweep.stop() != pb::BucketSweep::NONE) {
    remarks.Say(
        "Do not delete its objects: a clone of this cluster, or its state before a recovery,");
    remarks.Say("keeps files in them.");
  } else {
    remarks.Say(
        "Its objects remain. A recovery may need them for a week, and a clone of this cluster");
    remarks.Say("or the original of this clone needs them until it has drained the bucket too.");
  }
  return absl::OkStatus();
}

}  // namespace openefs
