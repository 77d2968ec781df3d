#include "control/core/scheduler/fence.h"

#include <algorithm>

#include "common/return_if_error.h"

namespace openefs::control {
namespace {

// The metadata takes no more in one operation.
constexpr size_t kFencesAtOnce = 256;

}  // namespace

absl::Status FenceOlderWriters(JobContext& context, const std::vector<GroupId>& groups,
                               const std::vector<const pb::PlacementGroup*>& placement_groups) {
  for (size_t first = 0; first < placement_groups.size(); first += kFencesAtOnce) {
    pb::Operation operation;
    for (size_t i = first; i < std::min(first + kFencesAtOnce, placement_groups.size()); ++i) {
      auto* fence = operation.mutable_fence_placement_groups()->add_fences();
      fence->set_placement_group(placement_groups[i]->id());
      fence->set_membership(placement_groups[i]->membership());
    }
    for (const GroupId group : groups) {
      OPENEFS_RETURN_IF_ERROR(
          Execute(context.metadata, group, operation, {.signal = context.signal}).status());
    }
  }
  return absl::OkStatus();
}

absl::Status FenceBucketWriters(JobContext& context, const std::vector<GroupId>& groups) {
  const pb::Bucket& bucket = context.cluster->map().bucket();
  pb::PlacementGroup ia;
  ia.set_id(kBucketGroups[0]);
  ia.set_membership(bucket.membership());
  pb::PlacementGroup archive = ia;
  archive.set_id(kBucketGroups[1]);
  return FenceOlderWriters(context, groups, {&ia, &archive});
}

absl::Status FenceOlderWriters(JobContext& context, const std::vector<GroupId>& groups) {
  if (context.cluster->map().bucket().draining())
    OPENEFS_RETURN_IF_ERROR(FenceBucketWriters(context, groups));
  std::vector<const pb::PlacementGroup*> all;
  for (const pb::PlacementGroup& group : context.cluster->map().placement_groups())
    all.push_back(&group);
  return FenceOlderWriters(context, groups, all);
}

}  // namespace openefs::control
