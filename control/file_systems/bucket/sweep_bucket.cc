// The only job that deletes objects. Once in 24 rounds it lists the bucket, to count its objects,
// to find missing ones, and to note those that no group refers to or ever will. It deletes one when
// that has held for a week of rounds (sole_writer.h), and every group has just said so again.
//
// Rounds are counted, not derived from a date, so a clock that jumps gains one round at most.
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/assign_or_return.h"
#include "common/log.h"
#include "common/return_if_error.h"
#include "common/task_group.h"
#include "control/cluster/repair/check_blobs.h"
#include "control/cluster/repair/comparison.h"
#include "control/core/records/test_scale.h"
#include "control/file_systems/bucket/bucket_records.h"
#include "control/file_systems/bucket/garbage_list.h"
#include "control/file_systems/bucket/jobs.h"
#include "control/file_systems/bucket/object_comparison.h"
#include "control/file_systems/bucket/object_format.h"
#include "control/file_systems/bucket/sole_writer.h"
#include "control/web/object_store/archived_objects.h"
#include "metadata/secrets/bucket_record.h"

namespace openefs::control {
namespace {

constexpr int64_t kSweepIntervalMs = 10'000;
constexpr int64_t kRoundMs = 3'600'000;
constexpr uint64_t kRoundsBetweenListings = 24;
// A copy of an idle bucket counts as older after so long.
constexpr int64_t kRenewMarkMs = 600'000;
constexpr int kParallelDeletions = 16;

// One listing of the whole bucket. Another process would begin anew.
struct SweepPass {
  explicit SweepPass(const pb::BucketSweep& sweep)
      : base(sweep), old_garbage(sweep.garbage_list(), sweep.garbage_parts()) {}

  bool IsBasedOn(const pb::BucketSweep& sweep) const {
    return base.bucket_id() == sweep.bucket_id() && base.take_overs() == sweep.take_overs() &&
           base.garbage_list() == sweep.garbage_list() && base.stop() == sweep.stop();
  }

  pb::BucketSweep base;  // the record at its beginning
  ObjectComparison comparison;
  std::optional<ObjectStretch> stretch;  // compared, but not yet worked off
  GarbageReader old_garbage;
  GarbageWriter garbage;
  pb::BucketSweep::Listing found;
};

class SweepBucketJob final : public Job {
 public:
  SweepBucketJob(RootKeyPtr root_key, ConnectObjects connect)
      : root_key_(std::move(root_key)), connect_(std::move(connect)) {}

  const char* name() const override { return "sweep_bucket"; }
  int64_t interval_ms() const override { return ScaledWaitMs(kSweepIntervalMs); }
  bool HasWork(const pb::ClusterState& state) const override { return state.map().has_bucket(); }
  absl::StatusOr<RoundEnd> RunRound(JobContext& context) override;

 private:
  absl::StatusOr<RoundEnd> Sweep(JobContext& context, metadata::RecordStore& records);
  absl::Status Connect(JobContext& context, metadata::RecordStore& records);
  absl::Status Tend(metadata::RecordStore& records, const pb::BucketUse& use, int64_t now_ms);
  bool IsRoundDue(const pb::BucketSweep& sweep, uint64_t cluster_ms, int64_t now_ms);
  absl::Status WorkOffStretch(JobContext& context, metadata::RecordStore& records, uint64_t round);
  absl::Status EndPass(metadata::RecordStore& records, const BucketReport& report,
                       uint64_t cluster_ms);

  const RootKeyPtr root_key_;
  const ConnectObjects connect_;
  const std::shared_ptr<RequestMeter> meter_ = std::make_shared<RequestMeter>();

  uint64_t membership_ = 0;  // of `bucket_`
  std::optional<Bucket> bucket_;
  std::optional<SweepPass> pass_;
  std::optional<uint64_t> seen_round_;
  int64_t seen_round_ms_ = 0;  // monotonic: when this process first saw it
  bool saw_round_begin_ = false;
  int64_t next_mark_ms_ = 0;  // monotonic
};

// Files with damaged objects may have been removed or replaced.
absl::Status ForgetUnusedDamage(JobContext& context, metadata::RecordStore& records,
                                const pb::BucketUse& use) {
  std::vector<Stretch::Lacking> used;
  std::set<BlobId> unused;
  for (const pb::BlobId& id : use.damaged()) unused.insert(FromProto(id));
  for (const pb::BlobId& id : use.archived()) unused.insert(FromProto(id));
  used.reserve(unused.size());
  for (const BlobId id : unused) used.push_back({.id = id});
  OPENEFS_RETURN_IF_ERROR(DropUnused(context, &used));
  for (const Stretch::Lacking& blob : used) unused.erase(blob.id);
  return ForgetDamage(records, {unused.begin(), unused.end()});
}

absl::StatusOr<RoundEnd> SweepBucketJob::RunRound(JobContext& context) {
  metadata::RecordStore records(&context.metadata, context.signal);
  absl::StatusOr<RoundEnd> end = Sweep(context, records);
  // A later round tries again.
  if (!meter_->IsEmpty()) ReportBucketUse(records, *meter_, {}).IgnoreError();
  return end;
}

absl::StatusOr<RoundEnd> SweepBucketJob::Sweep(JobContext& context,
                                               metadata::RecordStore& records) {
  OPENEFS_ASSIGN_OR_RETURN(const uint64_t cluster_ms, TakeNewestState(context));
  if (!context.cluster->map().has_bucket()) return RoundEnd::kIdle;
  OPENEFS_RETURN_IF_ERROR(Connect(context, records));
  OPENEFS_ASSIGN_OR_RETURN(const BucketReport report,
                           ReadBucketReport(records, context.cluster->map().bucket(), cluster_ms));
  const pb::BucketSweep& sweep = report.sweep;
  if (sweep.bucket_id() != bucket_->id()) return absl::AbortedError("the bucket is being changed");
  OPENEFS_RETURN_IF_ERROR(ForgetUnusedDamage(context, records, report.use));
  OPENEFS_RETURN_IF_ERROR(Tend(records, report.use, context.clock.MonotonicMs()));
  if (IsRoundDue(sweep, cluster_ms, context.clock.MonotonicMs())) {
    OPENEFS_RETURN_IF_ERROR(CountRound(context, *bucket_, sweep, cluster_ms));
    saw_round_begin_ = true;
    return RoundEnd::kMore;
  }
  if (pass_.has_value() && !pass_->IsBasedOn(sweep)) pass_.reset();
  if (!pass_.has_value()) {
    const pb::BucketSweep::Listing& last = sweep.listing();
    if (last.time_ms() != 0 && sweep.round() < last.round() + kRoundsBetweenListings)
      return RoundEnd::kIdle;
    OPENEFS_RETURN_IF_ERROR(bucket_->CheckIdentity());
    pass_.emplace(sweep);
  }
  OPENEFS_RETURN_IF_ERROR(pass_->garbage.Flush(*bucket_, /*all=*/false));
  if (!pass_->stretch.has_value()) {
    OPENEFS_ASSIGN_OR_RETURN(pass_->stretch, pass_->comparison.Next(context, *bucket_));
  }
  if (pass_->stretch.has_value()) {
    OPENEFS_RETURN_IF_ERROR(WorkOffStretch(context, records, sweep.round()));
    return RoundEnd::kMore;
  }
  OPENEFS_RETURN_IF_ERROR(EndPass(records, report, cluster_ms));
  return RoundEnd::kDone;
}

absl::Status SweepBucketJob::Connect(JobContext& context, metadata::RecordStore& records) {
  const uint64_t membership = context.cluster->map().bucket().membership();
  if (bucket_.has_value() && membership_ == membership) return absl::OkStatus();
  OPENEFS_ASSIGN_OR_RETURN(
      const pb::BucketAccess access,
      metadata::ReadBucketAccess(records, root_key_.get(), metadata::BucketRight::kWrite));
  OPENEFS_ASSIGN_OR_RETURN(
      bucket_, Bucket::Connect(access, &context.metadata,
                               {.signal = context.signal, .connect = connect_, .meter = meter_}));
  membership_ = membership;
  return absl::OkStatus();
}

// Renews the mark, and forgets the archived objects that were restored.
absl::Status SweepBucketJob::Tend(metadata::RecordStore& records, const pb::BucketUse& use,
                                  int64_t now_ms) {
  if (now_ms < next_mark_ms_) return absl::OkStatus();
  OPENEFS_RETURN_IF_ERROR(bucket_->CheckIdentity());
  const absl::Status renewed = bucket_->marks().Renew();
  if (!absl::IsResourceExhausted(renewed)) OPENEFS_RETURN_IF_ERROR(renewed);
  next_mark_ms_ = now_ms + ScaledWaitMs(kRenewMarkMs);
  std::vector<std::string> names;
  for (const pb::BlobId& id : use.archived()) names.push_back(ObjectName(FromProto(id)));
  OPENEFS_ASSIGN_OR_RETURN(const auto archived, FindArchivedObjects(bucket_->store(), names));
  std::vector<BlobId> restored;
  for (const pb::BlobId& id : use.archived()) {
    if (!archived.contains(ObjectName(FromProto(id)))) restored.push_back(FromProto(id));
  }
  return ForgetDamage(records, restored);
}

// A process that has just got the job goes by the cluster's time, so that restarts and changes of
// the lease do not keep every round from ending.
bool SweepBucketJob::IsRoundDue(const pb::BucketSweep& sweep, uint64_t cluster_ms, int64_t now_ms) {
  if (seen_round_ != sweep.round()) {
    seen_round_ = sweep.round();
    seen_round_ms_ = now_ms;
  }
  if (sweep.round() == 0 || now_ms - seen_round_ms_ >= kRoundMs) return true;
  return !saw_round_begin_ && cluster_ms >= sweep.round_ms() + kRoundMs;
}

absl::Status SweepBucketJob::WorkOffStretch(JobContext& context, metadata::RecordStore& records,
                                            uint64_t round) {
  SweepPass& pass = *pass_;
  const ObjectStretch& stretch = *pass.stretch;
  if (!stretch.damaged.empty() || !stretch.archived.empty()) {
    OPENEFS_RETURN_IF_ERROR(ReportBucketUse(
        records, *meter_, {.damaged = stretch.damaged, .archived = stretch.archived}));
  }
  std::vector<BlobId> unused;
  for (const Bucket::Object& object : stretch.unused) unused.push_back(object.id);
  if (pass.base.stop() != pb::BucketSweep::NONE) unused.clear();
  OPENEFS_ASSIGN_OR_RETURN(const std::set<BlobId> garbage, GarbageAmong(context, unused));

  GarbageReader old_garbage = pass.old_garbage;  // the stretch may have to be repeated
  std::vector<BlobId> ripe;
  std::vector<std::pair<BlobId, uint64_t>> waiting;
  for (const BlobId id : garbage) {
    OPENEFS_ASSIGN_OR_RETURN(const auto since, old_garbage.SinceRound(*bucket_, id));
    if (since.has_value() && round >= *since + kRoundsBeforeDeletion) {
      ripe.push_back(id);
    } else {
      waiting.emplace_back(id, since.value_or(round));
    }
  }
  OPENEFS_RETURN_IF_ERROR(RunInParallel(ripe.size(), kParallelDeletions, [&](size_t i) {
    return bucket_->store().Delete(ObjectName(ripe[i]));
  }));
  context.items.Add(ripe.size());

  pass.old_garbage = std::move(old_garbage);
  for (const auto& [id, since] : waiting) pass.garbage.Add(id, since);
  for (const auto& [id, length] : stretch.live)
    CountObject(ObjectBytes(length), pass.found.mutable_live());
  for (const auto& object : stretch.unused) {
    if (!std::ranges::binary_search(ripe, object.id))
      CountObject(object.bytes, pass.found.mutable_garbage());
  }
  pass.stretch.reset();
  return absl::OkStatus();
}

absl::Status SweepBucketJob::EndPass(metadata::RecordStore& records, const BucketReport& report,
                                     uint64_t cluster_ms) {
  SweepPass& pass = *pass_;
  OPENEFS_RETURN_IF_ERROR(pass.garbage.Flush(*bucket_, /*all=*/true));
  pass.found.set_round(pass.base.round());
  pass.found.set_time_ms(cluster_ms);
  pass.found.set_uploaded_bytes(report.use.requests().uploaded_bytes());
  pass.found.set_expiry_rule(
      bucket_->store().DescribeExpiry(kColdObjects).value_or(report.sweep.listing().expiry_rule()));
  bool is_saved = false;
  OPENEFS_RETURN_IF_ERROR(ChangeBucketRecord<pb::BucketSweep>(
      records, bucket_keys::kSweep, [&](pb::BucketSweep& sweep) {
        is_saved = pass.IsBasedOn(sweep);
        *sweep.mutable_listing() = pass.found;
        sweep.set_garbage_list(pass.garbage.name());
        sweep.set_garbage_parts(pass.garbage.parts());
        return is_saved;
      }));
  const std::string list = pass.garbage.name();
  const bool may_delete = is_saved && pass.base.stop() == pb::BucketSweep::NONE;
  pass_.reset();
  return may_delete ? DeleteOtherGarbageLists(*bucket_, list) : absl::OkStatus();
}

}  // namespace

std::unique_ptr<Job> MakeSweepBucketJob(RootKeyPtr root_key, ConnectObjects connect) {
  return std::make_unique<SweepBucketJob>(std::move(root_key), std::move(connect));
}

}  // namespace openefs::control
