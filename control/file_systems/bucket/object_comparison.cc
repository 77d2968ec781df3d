#include "control/file_systems/bucket/object_comparison.h"

#include <algorithm>
#include <map>
#include <utility>

#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "common/task_group.h"
#include "control/cluster/repair/comparison.h"
#include "control/file_systems/bucket/object_format.h"

namespace openefs::control {
namespace {

constexpr size_t kObjectsInStretch = 4'000;
constexpr int kParallelChecks = 16;

}  // namespace

void CountObject(uint64_t bytes, pb::ObjectCount* count) {
  count->set_objects(count->objects() + 1);
  count->set_bytes(count->bytes() + bytes);
}

absl::Status FindUnreadableObjects(const Bucket& bucket,
                                   const std::vector<ObjectStretch::Live>& objects, bool whole,
                                   ObjectStretch* stretch) {
  std::vector<absl::Status> reads(objects.size());
  OPENEFS_RETURN_IF_ERROR(RunInParallel(objects.size(), kParallelChecks, [&](size_t i) {
    const auto& [id, length] = objects[i];
    const uint32_t offset = whole ? 0 : length - 1;
    reads[i] = bucket.Read(id, length, offset, length - offset).status();
    return absl::IsDataLoss(reads[i]) || IsArchived(reads[i]) ? absl::OkStatus() : reads[i];
  }));
  for (size_t i = 0; i < objects.size(); ++i) {
    if (reads[i].ok()) continue;
    (IsArchived(reads[i]) ? stretch->archived : stretch->damaged).push_back(objects[i].id);
  }
  return absl::OkStatus();
}

absl::StatusOr<std::optional<ObjectStretch>> ObjectComparison::Next(JobContext& context,
                                                                    const Bucket& bucket) {
  if (group_ == std::size(kBucketGroups)) return std::optional<ObjectStretch>();
  const uint16_t group = kBucketGroups[group_];
  const BlobId after = std::max(after_, BlobId::Make(group, 0, 0));
  OPENEFS_ASSIGN_OR_RETURN(const PlacedBlobs placed, ListPlaced(context, group, after));
  OPENEFS_ASSIGN_OR_RETURN(const auto objects, bucket.ListAfter(after, kObjectsInStretch));
  const BlobId end =
      objects.size() < kObjectsInStretch ? placed.end : std::min(placed.end, objects.back().id);

  std::map<BlobId, Bucket::Object> unmatched;
  for (const Bucket::Object& object : objects) {
    if (object.id <= end) unmatched[object.id] = object;
  }
  ObjectStretch stretch;
  std::vector<ObjectStretch::Live> suspects;
  for (const PlacedBlobs::Blob& blob : placed.blobs) {
    if (blob.length == 0 || blob.id > end) continue;
    stretch.live.push_back({blob.id, blob.length});
    const auto listed = unmatched.extract(blob.id);
    if (!listed || listed.mapped().bytes != ObjectBytes(blob.length) ||
        listed.mapped().may_be_archived)
      suspects.push_back(stretch.live.back());
  }
  for (const auto& [id, object] : unmatched) stretch.unused.push_back(object);
  OPENEFS_RETURN_IF_ERROR(FindUnreadableObjects(bucket, suspects, /*whole=*/false, &stretch));
  after_ = end;
  if (end == LastBlobOf(group)) ++group_;
  return std::optional(std::move(stretch));
}

absl::StatusOr<pb::ObjectCount> CountLiveObjects(JobContext& context) {
  pb::ObjectCount live;
  for (const uint16_t group : kBucketGroups) {
    for (BlobId after; after != LastBlobOf(group);) {
      OPENEFS_ASSIGN_OR_RETURN(const PlacedBlobs placed, ListPlaced(context, group, after));
      for (const PlacedBlobs::Blob& blob : placed.blobs) {
        if (blob.length != 0 && blob.id <= placed.end) CountObject(ObjectBytes(blob.length), &live);
      }
      after = placed.end;
    }
  }
  return live;
}

}  // namespace openefs::control
