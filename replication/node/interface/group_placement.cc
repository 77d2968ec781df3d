#include "replication/node/interface/group_placement.h"

#include <set>

namespace openefs::replication {

using Mark = pb::GroupRebuild;

std::optional<Mark> MarkToPlace(const Mark* before, const GroupPlacement& placement) {
  Mark mark;
  mark.set_group(placement.group);
  mark.set_placed(true);
  mark.set_planned(true);
  mark.set_why(placement.here ? "the group moves here" : "the group has moved away");
  const std::set<NodeId> voters(placement.first_voters.begin(), placement.first_voters.end());
  mark.mutable_configuration()->mutable_voters()->Assign(voters.begin(), voters.end());
  if (before == nullptr) {
    mark.set_step(Mark::RESETS);  // it has never voted, so it has nobody to ask
    return placement.here ? std::optional(mark) : std::nullopt;
  }
  const Mark::Step step = before->step();
  const bool changes =
      placement.here ? step == Mark::LEFT : step == Mark::DONE || step == Mark::ASKS;
  mark.set_step(placement.here ? Mark::ASKS : Mark::LEAVES);
  mark.set_life(before->life() + (placement.here ? 1 : 0));
  return changes ? std::optional(mark) : std::nullopt;
}

bool IsPlacedHere(const Mark& mark) {
  return mark.placed() && mark.step() != Mark::LEAVES && mark.step() != Mark::LEFT;
}

}  // namespace openefs::replication
