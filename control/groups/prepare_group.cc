#include "control/groups/prepare_group.h"

#include <algorithm>
#include <utility>

namespace openefs::control {
namespace {

// The metadata takes no more in one operation.
constexpr int kFencesAtOnce = 256;

// Places that moved before the group was on record were fenced without it (docs/internals/data.md).
absl::Status Fence(JobContext& context, GroupId group) {
  const auto& all = context.cluster->map().placement_groups();
  for (int first = 0; first < all.size(); first += kFencesAtOnce) {
    pb::Operation operation;
    for (int i = first; i < std::min(first + kFencesAtOnce, all.size()); ++i) {
      auto* fence = operation.mutable_fence_placement_groups()->add_fences();
      fence->set_placement_group(all[i].id());
      fence->set_membership(all[i].membership());
    }
    const auto fenced = Execute(context.signal, context.metadata, group, std::move(operation));
    if (!fenced.ok()) return fenced.status();
  }
  return absl::OkStatus();
}

}  // namespace

void PrepareGroup(JobContext& context, uint32_t group_rules, uint32_t system_rules,
                  pb::MetadataGroup* record) {
  if (group_rules < system_rules) {
    pb::Operation raise;
    raise.mutable_raise_rules()->set_version(system_rules);
    if (!Execute(context.signal, context.metadata, record->id(), std::move(raise)).ok()) return;
  }
  if (!record->ready()) record->set_ready(Fence(context, record->id()).ok());
}

}  // namespace openefs::control
