#include "control/cluster/repair/repair_order.h"

#include <algorithm>
#include <bit>
#include <set>
#include <utility>

#include "control/cluster/placement/fragment_places.h"
#include "control/cluster/placement/placement_plan.h"
#include "datastore/client/placement.h"
#include "metadata/contract/repair_key.h"

namespace openefs::control {
namespace {

constexpr uint32_t kMaxListed = 512;
// Every worker surveys all runs, so a survey reads little of each.
constexpr uint32_t kMaxSurveyed = 64;
// Fewer blobs are repaired before another process could join.
constexpr uint64_t kBlobsWorthSharing = uint64_t{2} * kMaxSurveyed;

absl::StatusOr<pb::RepairsResult> ListRepairs(JobContext& context, GroupId group,
                                              const std::string& after, uint32_t limit) {
  pb::Operation list;
  list.mutable_list_repairs()->set_limit(limit);
  list.mutable_list_repairs()->set_after(after);
  auto listed = Execute(context.metadata, group, std::move(list), {.signal = context.signal});
  if (!listed.ok()) return listed.status();
  return std::move(*listed->mutable_repairs());
}

bool IsOfRun(const pb::RepairsResult::Repair& repair, const RepairRun& run) {
  return repair.missing_mask() == run.missing_mask &&
         FromProto(repair.id()).placement_group() == run.placement_group;
}

RepairRun MakeRun(const pb::ClusterMap& map, GroupId group, const pb::RepairsResult::Repair& first,
                  std::string before) {
  RepairRun run;
  run.group = group;
  run.placement_group = FromProto(first.id()).placement_group();
  run.missing_mask = first.missing_mask();
  run.before = std::move(before);
  const pb::PlacementGroup* placement = FindPlacementGroup(map, run.placement_group);
  const datastore::CodeSpec* code =
      placement == nullptr ? nullptr : datastore::FindCode(placement->code());
  if (code == nullptr) return run;  // nothing of it can be repaired by this version
  uint32_t there = 0;
  for (const FragmentPlace& place : PlacesOf(*placement)) {
    const uint32_t fragment = uint32_t{1} << place.fragment;
    if (place.role == FragmentPlace::kLeaves || !IsUp(map, place.node)) continue;
    const bool missing = (run.missing_mask & fragment) != 0;
    // Of a place that moves the fragment is missing on one node, and most often there on the other.
    const bool moves = placement->has_move() && placement->move().place() == place.fragment;
    if (place.role == FragmentPlace::kHolds && (!missing || moves)) there |= fragment;
    if (missing) {
      run.repairable_mask |= fragment;
      run.targets.push_back(place.node);
    }
  }
  run.spare = std::popcount(there) - code->k;
  run.data_fragments = code->k;
  if (run.targets.empty()) return run;
  run.is_move = run.targets.size() == 2 && std::has_single_bit(run.repairable_mask);
  // Hashed, because consecutive placement groups list the same nodes in rotation.
  const uint32_t hash = (run.placement_group * 0x9E3779B1U) >> 16;
  run.charged = run.is_move ? placement->move().to() : run.targets[hash % run.targets.size()];
  return run;
}

// Nodes are dealt out zone by zone, because the targets of one failure share a zone.
std::set<NodeId> NodesOfPartition(const pb::ClusterMap& map, JobPartition partition) {
  std::vector<std::pair<std::string, NodeId>> up;
  for (const pb::DataNode& node : map.data_nodes()) {
    if (node.status() == pb::NODE_UP) up.emplace_back(node.az(), node.node_id());
  }
  std::ranges::sort(up);
  std::set<NodeId> nodes;
  for (size_t i = partition.index; i < up.size(); i += partition.count) nodes.insert(up[i].second);
  return nodes;
}

bool IsWorthSharing(const std::vector<RepairRun>& runs) {
  std::set<NodeId> nodes;
  uint64_t blobs = 0;
  for (const RepairRun& run : runs) {
    if (run.repairable_mask == 0) continue;
    nodes.insert(run.charged);
    blobs += run.seen;
  }
  return nodes.size() > 1 && blobs >= kBlobsWorthSharing;
}

}  // namespace

absl::Status SurveyRepairQueue(JobContext& context, GroupId group, std::vector<RepairRun>* runs) {
  const size_t known = runs->size();
  std::string after;
  while (true) {
    const auto listed = ListRepairs(context, group, after, kMaxSurveyed);
    if (!listed.ok()) return listed.status();
    for (const pb::RepairsResult::Repair& repair : listed->repairs()) {
      if (runs->size() == known || !IsOfRun(repair, runs->back())) {
        runs->push_back(MakeRun(context.cluster->map(), group, repair, after));
      }
      ++runs->back().seen;
      after = repair.key();
    }
    if (static_cast<uint32_t>(listed->repairs_size()) < kMaxSurveyed) return absl::OkStatus();
    after = metadata::BehindAllLike(after);
  }
}

// When a data node comes or goes, and while places move, any group may have new work.
absl::StatusOr<std::vector<RepairRun>> RepairOrder::SurveyRepairs(JobContext& context) {
  std::vector<NodeId> up;
  for (const pb::DataNode& node : context.cluster->map().data_nodes()) {
    if (node.status() == pb::NODE_UP) up.push_back(node.node_id());
  }
  if (std::exchange(up_, up) != up || PlacesUnderWay(context.cluster->map()) > 0) turns_.Reset();
  std::vector<RepairRun> runs;
  const auto surveyed = turns_.Run(context, [&](GroupId group) -> absl::StatusOr<RoundEnd> {
    const size_t before = runs.size();
    if (absl::Status listed = SurveyRepairQueue(context, group, &runs); !listed.ok()) return listed;
    return runs.size() == before ? RoundEnd::kIdle : RoundEnd::kDone;
  });
  if (!surveyed.ok()) return surveyed.status();
  std::stable_sort(runs.begin(), runs.end(),
                   [](const RepairRun& a, const RepairRun& b) { return a.spare < b.spare; });
  return runs;
}

absl::Status RepairOrder::Survey(JobContext& context, JobPartition partition) {
  if (partition.count != partition_.count) turns_.Reset();
  absl::StatusOr<std::vector<RepairRun>> runs = SurveyRepairs(context);
  if (!runs.ok()) return runs.status();
  partition_ = partition;
  worth_sharing_ = IsWorthSharing(*runs);
  const std::set<NodeId> nodes = NodesOfPartition(context.cluster->map(), partition);
  runs_.clear();
  std::map<RunId, std::string> given_out;
  for (RepairRun& run : *runs) {
    const RunId id{run.group, run.placement_group, run.missing_mask};
    const auto before = given_out_.find(id);
    const std::string after = before == given_out_.end() ? run.before : before->second;
    if (before != given_out_.end()) given_out[id] = after;
    if (nodes.contains(run.charged)) runs_.push_back({std::move(run), after, {}, false});
  }
  given_out_ = std::move(given_out);
  return absl::OkStatus();
}

absl::Status RepairOrder::ListMore(JobContext& context, Open& open) const {
  // Most of a full page would lie behind a short run.
  const uint32_t limit = open.run.seen < kMaxSurveyed ? kMaxSurveyed : kMaxListed;
  const auto listed = ListRepairs(context, open.run.group, open.after, limit);
  if (!listed.ok()) return listed.status();
  for (const pb::RepairsResult::Repair& repair : listed->repairs()) {
    if (IsOfRun(repair, open.run)) open.page.push_back(repair);
  }
  open.listed = open.page.size() < limit;
  return absl::OkStatus();
}

absl::StatusOr<std::optional<RepairOrder::Next>> RepairOrder::Take(JobContext& context,
                                                                   const Passes& passes) {
  for (Open& open : runs_) {
    const bool is_used_up = open.page.empty() && open.listed;
    if (!is_used_up && !passes(open.run)) continue;
    if (open.page.empty() && !open.listed) {
      const absl::Status listed = ListMore(context, open);
      if (!listed.ok()) return listed;
    }
    const RunId id{open.run.group, open.run.placement_group, open.run.missing_mask};
    if (open.page.empty()) {
      given_out_.erase(id);  // the next survey begins with its first again
      continue;
    }
    Next next{&open.run, std::move(open.page.front())};
    open.page.pop_front();
    open.after = next.repair.key();
    given_out_[id] = open.after;
    return std::optional<Next>(std::move(next));
  }
  return std::optional<Next>();
}

}  // namespace openefs::control
