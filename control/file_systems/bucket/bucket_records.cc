#include "control/file_systems/bucket/bucket_records.h"

#include <algorithm>
#include <utility>

#include "common/blob_ids.h"
#include "common/return_if_error.h"
#include "control/core/records/system_client.h"
#include "metadata/client/refusal.h"

namespace openefs::control {
namespace {

// While the bucket is down, every process has the same problem.
constexpr size_t kMostProblems = 16;

void DropOldProblems(uint64_t now_ms, pb::BucketUse& use) {
  auto& problems = *use.mutable_problems();
  for (auto it = problems.begin(); it != problems.end();) {
    it = it->second.time_ms() + kProblemLifeMs < now_ms ? problems.erase(it) : std::next(it);
  }
}

void AddObjects(const std::vector<BlobId>& ids,
                google::protobuf::RepeatedPtrField<pb::BlobId>& all) {
  for (const BlobId id : ids) {
    const auto is_it = [id](const pb::BlobId& each) { return FromProto(each) == id; };
    if (all.size() < kMostDamagedObjects && std::ranges::none_of(all, is_it))
      *all.Add() = ToProto(id);
  }
}

void AddReport(const UseReport& report, pb::BucketUse& use) {
  DropOldProblems(report.now_ms, use);
  use.mutable_problems()->erase(report.process);
  if (report.problem.has_value() && use.problems().size() < kMostProblems)
    (*use.mutable_problems())[report.process] = *report.problem;
  AddObjects(report.damaged, *use.mutable_damaged());
  AddObjects(report.archived, *use.mutable_archived());
}

}  // namespace

absl::Status ReportBucketUse(metadata::RecordStore& records, RequestMeter& meter,
                             const UseReport& report) {
  const pb::BucketRequests requests = meter.Take();
  absl::Status reported =
      ChangeBucketRecord<pb::BucketUse>(records, bucket_keys::kUse, [&](pb::BucketUse& use) {
        AddRequests(requests, use.mutable_requests());
        AddReport(report, use);
        return true;
      });
  if (!reported.ok()) meter.PutBack(requests);
  return reported;
}

absl::Status ForgetDamage(metadata::RecordStore& records, const std::vector<BlobId>& ids) {
  if (ids.empty()) return absl::OkStatus();
  return ChangeBucketRecord<pb::BucketUse>(records, bucket_keys::kUse, [&](pb::BucketUse& use) {
    const auto is_named = [&](const auto& id) { return std::ranges::count(ids, FromProto(id)); };
    for (auto* all : {use.mutable_damaged(), use.mutable_archived()})
      all->erase(std::remove_if(all->begin(), all->end(), is_named), all->end());
    return true;
  });
}

uint64_t BucketReport::StoredBytes() const {
  const pb::BucketSweep::Listing& listing = sweep.listing();
  const uint64_t uploaded = use.requests().uploaded_bytes();
  return listing.live().bytes() + listing.garbage().bytes() + uploaded -
         std::min(uploaded, listing.uploaded_bytes());
}

absl::StatusOr<BucketReport> ReadBucketReport(metadata::RecordStore& records,
                                              const pb::Bucket& bucket, uint64_t now_ms) {
  Draft draft(records, /*again=*/false);
  const auto found = draft.Look(
      {bucket_keys::kRecord, bucket_keys::kUse, bucket_keys::kSweep, bucket_keys::kMove});
  OPENEFS_RETURN_IF_ERROR(draft.status());
  BucketReport report{draft.Parse<pb::BucketRecord>(found.at(0)).value_or(pb::BucketRecord()),
                      draft.Parse<pb::BucketUse>(found.at(1)).value_or(pb::BucketUse()),
                      draft.Parse<pb::BucketSweep>(found.at(2)).value_or(pb::BucketSweep()),
                      draft.Parse<pb::BucketMove>(found.at(3)).value_or(pb::BucketMove())};
  OPENEFS_RETURN_IF_ERROR(draft.status());
  report.bucket.clear_secrets();
  DropOldProblems(now_ms, report.use);
  if (report.move.membership() != bucket.membership()) report.move.Clear();
  return report;
}

absl::Status ChangeBucket(metadata::MetadataClient& client,
                          const std::shared_ptr<StopSignal>& signal, const pb::Bucket& known,
                          pb::SetBucket::Change change,
                          const std::vector<std::string>& full_zones) {
  pb::Operation operation;
  pb::SetBucket& set = *operation.mutable_set_bucket();
  set.set_change(change);
  set.set_membership(known.membership());
  set.mutable_full_zones()->Add(full_zones.begin(), full_zones.end());
  absl::Status changed =
      Execute(client, kSystemGroup, std::move(operation), {.signal = signal}).status();
  if (metadata::RefusalOf(changed) != pb::FS_NOT_SAME) return changed;
  return absl::AbortedError("the bucket's settings were changed meanwhile; try again");
}

}  // namespace openefs::control
