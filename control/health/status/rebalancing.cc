#include "control/health/status/rebalancing.h"

#include <algorithm>
#include <climits>
#include <map>
#include <sstream>

#include "absl/strings/str_cat.h"
#include "control/cluster/placement/placement_plan.h"
#include "control/cluster/placement/placement_view.h"
#include "control/cluster/placement/swaps.h"
#include "control/core/scheduler/job.h"
#include "datastore/codes/code_table.h"

namespace openefs::control {
namespace {

constexpr char kRebalancingKey[] = "rebalancing";
constexpr int64_t kMeasureRebalancingMs = 5'000;

void FinishMove(pb::PlacementGroup& group) {
  const std::vector<uint32_t> members = PlacementView::MembersToBe(group);
  group.mutable_node_ids()->Assign(members.begin(), members.end());
  group.clear_move();
}

class MeasureRebalancingJob final : public Job {
 public:
  const char* name() const override { return "measure_rebalancing"; }
  int64_t interval_ms() const override { return kMeasureRebalancingMs; }
  bool HasWork(const pb::ClusterState& state) const override {
    return recorded_.slots_left > 0 ||
           std::ranges::any_of(state.map().placement_groups(), &pb::PlacementGroup::has_move);
  }

  absl::StatusOr<RoundEnd> RunRound(JobContext& context) override {
    const absl::StatusOr<uint64_t> now_ms = TakeNewestState(context);
    if (!now_ms.ok()) return now_ms.status();
    const uint64_t left = CountSlotsToMove(context.cluster->map(), *now_ms);
    if (left == recorded_.slots_left) return RoundEnd::kIdle;
    const bool starts_over = left == 0 || left > recorded_.slots;
    const Rebalancing next = starts_over ? Rebalancing{*now_ms, left, left}
                                         : Rebalancing{recorded_.began_ms, recorded_.slots, left};
    metadata::RecordStore records(&context.metadata, context.signal);
    const absl::StatusOr<bool> changed = records.Change(metadata::RecordChange().Put(
        kRebalancingKey, absl::StrCat(next.began_ms, " ", next.slots, " ", next.slots_left)));
    if (!changed.ok()) return changed.status();
    recorded_ = next;
    return RoundEnd::kDone;
  }

 private:
  Rebalancing recorded_;
};

}  // namespace

uint64_t Rebalancing::SecondsLeft(uint64_t now_ms) const {
  if (slots_left == 0 || slots_left >= slots || now_ms <= began_ms) return 0;
  return (now_ms - began_ms) * slots_left / (slots - slots_left) / 1'000 + 1;
}

uint64_t CountSlotsToMove(pb::ClusterMap map, uint64_t now_ms) {
  uint64_t slots = 0;
  std::map<uint32_t, pb::PlacementGroup*> groups;
  for (pb::PlacementGroup& group : *map.mutable_placement_groups()) {
    groups[group.id()] = &group;
    if (!group.has_move()) continue;
    FinishMove(group);
    ++slots;
  }
  // Swaps may wait for room or for an upgrade, so they count only while something moves.
  const bool counts_swaps = slots > 0;
  // A plan moves at most one slot of each placement group.
  for (int round = 0; round < datastore::kMaxFragments; ++round) {
    MovePlan plan = PlanMoves(map, {.now_ms = now_ms, .max_moves = groups.size()});
    if (counts_swaps && plan.moves.empty() && plan.places_waiting == 0)
      plan.moves = PlanSwaps(map, {.max_moves = groups.size(), .swaps_per_node = INT_MAX});
    if (plan.moves.empty()) break;
    for (const pb::BeginMoves::Move& move : plan.moves) {
      pb::PlacementGroup& group = *groups.at(move.placement_group());
      group.mutable_move()->set_place(move.place());
      group.mutable_move()->set_to(move.to());
      FinishMove(group);
    }
    slots += plan.moves.size();
  }
  return slots;
}

absl::StatusOr<Rebalancing> ReadRebalancing(metadata::RecordStore& records) {
  const absl::StatusOr<metadata::Record> record = records.Read(kRebalancingKey);
  if (!record.ok()) return record.status();
  Rebalancing read;
  std::istringstream words(record->value);
  return words >> read.began_ms >> read.slots >> read.slots_left ? read : Rebalancing();
}

std::unique_ptr<Job> MakeMeasureRebalancingJob() {
  return std::make_unique<MeasureRebalancingJob>();
}

}  // namespace openefs::control
