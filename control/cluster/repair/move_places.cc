// Moving places: takes places of placement groups from one data node to another, step by step
// (docs/internals/data.md). The cluster map has the state; this job remembers only when to look
// again. Copying itself is repair: what the new node lacks is queued, and the repair job rebuilds
// it.
#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/assign_or_return.h"
#include "common/backoff.h"
#include "common/log.h"
#include "common/return_if_error.h"
#include "control/cluster/nodes/data_nodes.h"
#include "control/cluster/placement/fragment_places.h"
#include "control/cluster/placement/placement_plan.h"
#include "control/cluster/placement/swaps.h"
#include "control/cluster/repair/deletion_guard.h"
#include "control/cluster/repair/jobs.h"
#include "control/cluster/repair/place_check.h"
#include "control/core/records/maintenance_record.h"
#include "control/core/scheduler/fence.h"
#include "control/core/scheduler/job.h"

namespace openefs::control {
namespace {

constexpr int64_t kIntervalMs = 1'000;
// Front-ends look for a new map twice a second. Once they have seen that a place moves, the fence
// refuses only what was paused.
constexpr int64_t kNoticeMs = 1'500;
// Between two looks whether a node has everything: grows while repair is at work.
constexpr int64_t kLookAgainMs = 1'000;
constexpr int64_t kMaxLookAgainMs = 30'000;
// Steps of one kind in a round: as many as one entry of the metadata takes.
constexpr size_t kMaxSteps = 256;
// Repair works through a slot in id order. So after a long backlog was queued, only its last blobs
// are watched: listing and queueing all of it at every look would take quadratic time.
constexpr size_t kWatchedBlobs = 256;
// Those may be lost, so everything is checked again after this long for each queued blob.
constexpr int64_t kRecheckMsPerBlob = 10;
// After a search for swaps that found none to begin. A new map ends the wait.
constexpr int64_t kNoSwapsMs = 60'000;
// A swap must leave this part of a disk free: twice what is kept for clients (disk_reserve.h).
constexpr uint64_t kFreePartAfterSwap = 10;

using Groups = std::vector<const pb::PlacementGroup*>;

class MovePlacesJob final : public Job {
 public:
  const char* name() const override { return "move_places"; }
  int64_t interval_ms() const override { return kIntervalMs; }
  absl::StatusOr<RoundEnd> RunRound(JobContext& context) override;

 private:
  struct Wait {
    uint64_t membership = 0;
    pb::PlaceMove::Step step = pb::PlaceMove::WRITING_BOTH;
    int64_t until_ms = 0;  // monotonic
    Backoff backoff = {kLookAgainMs, kMaxLookAgainMs};
    BlobId watched_after = {};
    int64_t recheck_ms = 0;  // monotonic
  };

  absl::StatusOr<RoundEnd> Move(JobContext& context);
  absl::Status Begin(JobContext& context);
  absl::Status BeginMoves(JobContext& context, const std::vector<pb::BeginMoves::Move>& moves);
  absl::Status BeginSwaps(JobContext& context);
  Groups Due(JobContext& context, pb::PlaceMove::Step step);
  void LookAgain(JobContext& context, const pb::PlacementGroup& group);

  absl::StatusOr<Groups> Fence(JobContext& context, const Groups& groups);
  absl::StatusOr<Groups> Copy(JobContext& context, const Groups& groups);
  absl::StatusOr<Groups> Clean(JobContext& context, const Groups& groups);

  using Finish = absl::StatusOr<bool> (MovePlacesJob::*)(JobContext&, const pb::PlacementGroup&);
  absl::StatusOr<Groups> Each(JobContext& context, const Groups& groups, Finish finish);
  absl::StatusOr<bool> CopyOne(JobContext& context, const pb::PlacementGroup& group);
  absl::StatusOr<bool> LacksOnlyLost(JobContext& context, const pb::PlacementGroup& group,
                                     const std::vector<Stretch::Lacking>& lacking);
  absl::StatusOr<std::optional<std::set<BlobId>>> LackedByHolder(JobContext& context,
                                                                 const pb::PlacementGroup& group);
  absl::StatusOr<bool> CleanOne(JobContext& context, const pb::PlacementGroup& group);

  DataNodes nodes_;
  uint64_t now_ms_ = 0;             // the system group's time of this round, less recent pauses
  std::map<uint32_t, Wait> waits_;  // by placement group
  uint64_t no_swaps_epoch_ = 0;
  int64_t no_swaps_until_ms_ = 0;  // monotonic

  metrics::Gauge& waiting_ =
      metrics::GetGauge("openefs_places_waiting", "Placement-group slots queued for rebalancing");
  metrics::Gauge& moving_ = metrics::GetGauge(
      "openefs_places_moving", "Placement-group slots being moved to another data node");
  metrics::Gauge& homeless_ = metrics::GetGauge(
      "openefs_data_nodes_needed", "Additional data nodes needed to rebuild lost slots");
};

absl::Status Advance(JobContext& context, const Groups& groups, pb::PlaceMove::Step from_step) {
  if (groups.empty()) return absl::OkStatus();
  pb::Operation operation;
  for (const pb::PlacementGroup* group : groups) {
    pb::AdvanceMoves::Advance* advance = operation.mutable_advance_moves()->add_advances();
    advance->set_placement_group(group->id());
    advance->set_membership(group->membership());
    advance->set_from_step(from_step);
  }
  return Execute(context.metadata, kSystemGroup, std::move(operation), {.signal = context.signal})
      .status();
}

// Nodes in maintenance are awaited for as long as it lasts. They count as down even before they
// stop, so that they get no new slots and the load is not evened out.
metadata::ClusterStatePtr WithMaintenance(pb::ClusterState state,
                                          const pb::Maintenance& maintenance, uint64_t now_ms) {
  for (pb::DataNode& node : *state.mutable_map()->mutable_data_nodes()) {
    if (node.status() == pb::NODE_UP && metadata::HasDataNode(maintenance, node.node_id())) {
      node.set_status(pb::NODE_DOWN);
    }
  }
  HoldRebuildTimers(maintenance, now_ms, *state.mutable_map());
  return std::make_shared<const pb::ClusterState>(std::move(state));
}

absl::StatusOr<RoundEnd> MovePlacesJob::RunRound(JobContext& context) {
  metadata::RecordStore records(&context.metadata, context.signal);
  OPENEFS_ASSIGN_OR_RETURN(const pb::Maintenance maintenance, ReadMaintenance(records));
  const absl::StatusOr<uint64_t> now_ms = TakeNewestState(context);
  if (!now_ms.ok()) return now_ms.status();
  const uint64_t configured_ms = context.cluster->map().rebuild_after_ms();
  const auto patience_ms =
      static_cast<int64_t>(configured_ms != 0 ? configured_ms : kUsualRebuildAfterMs);
  // A node that is down may have been paused with this process, and had no time to return.
  now_ms_ = *now_ms - static_cast<uint64_t>(context.clock.PausedMs(patience_ms));
  if (maintenance.windows().empty()) return Move(context);
  JobContext held = context;
  held.cluster = WithMaintenance(*context.cluster, maintenance, now_ms_);
  return Move(held);
}

absl::StatusOr<RoundEnd> MovePlacesJob::Move(JobContext& context) {
  if (absl::Status begun = Begin(context); !begun.ok()) return begun;
  using Step = absl::StatusOr<Groups> (MovePlacesJob::*)(JobContext&, const Groups&);
  constexpr std::pair<pb::PlaceMove::Step, Step> kSteps[] = {
      {pb::PlaceMove::WRITING_BOTH, &MovePlacesJob::Fence},
      {pb::PlaceMove::COPYING, &MovePlacesJob::Copy},
      {pb::PlaceMove::CLEANING, &MovePlacesJob::Clean},
  };
  RoundEnd end = RoundEnd::kIdle;
  for (const auto& [step, take] : kSteps) {
    const Groups due = Due(context, step);
    if (due.empty()) continue;
    const absl::StatusOr<Groups> finished = (this->*take)(context, due);
    if (!finished.ok()) return finished.status();
    if (absl::Status advanced = Advance(context, *finished, step); !advanced.ok()) return advanced;
    context.items.Add(finished->size());
    end = std::max(end, finished->empty() ? RoundEnd::kDone : RoundEnd::kMore);
  }
  return end;
}

// Has the metadata note what the plan says, and shows how much there is to do.
absl::Status MovePlacesJob::Begin(JobContext& context) {
  const pb::ClusterMap& map = context.cluster->map();
  metadata::RecordStore records(&context.metadata, context.signal);
  OPENEFS_ASSIGN_OR_RETURN(const HeldDeletion deletion, ReadHeldDeletion(records));
  const bool is_held = deletion.AwaitsApproval();
  const MovePlan plan = PlanMoves(map, {.now_ms = now_ms_, .only_rebuilds = is_held});
  uint32_t needed = 0;
  for (const auto& [az, nodes] : plan.nodes_needed) needed += nodes;
  homeless_.Set(needed);
  waiting_.Set(plan.places_waiting);
  moving_.Set(std::count_if(map.placement_groups().begin(), map.placement_groups().end(),
                            [](const pb::PlacementGroup& group) { return group.has_move(); }));
  if (!plan.give_up.empty()) {
    pb::Operation operation;
    for (const pb::AdvanceMoves::Advance& back : plan.give_up) {
      *operation.mutable_advance_moves()->add_advances() = back;
    }
    auto done =
        Execute(context.metadata, kSystemGroup, std::move(operation), {.signal = context.signal});
    if (!done.ok()) return done.status();
  }
  if (!plan.moves.empty()) return BeginMoves(context, plan.moves);
  return plan.places_waiting == 0 && !is_held ? BeginSwaps(context) : absl::OkStatus();
}

absl::Status MovePlacesJob::BeginSwaps(JobContext& context) {
  const pb::ClusterMap& map = context.cluster->map();
  const int64_t now_ms = context.clock.MonotonicMs();
  if (map.epoch() == no_swaps_epoch_ && now_ms < no_swaps_until_ms_) return absl::OkStatus();
  no_swaps_epoch_ = map.epoch();
  no_swaps_until_ms_ = now_ms + kNoSwapsMs;
  if (PlanSwaps(map).empty()) return absl::OkStatus();
  std::set<NodeId> all;
  for (const pb::DataNode& node : map.data_nodes()) all.insert(node.node_id());
  const std::map<NodeId, pb::DataNodeStatus> statuses = nodes_.Status(context, all);
  // All of a node's bytes may be in the one layout.
  const auto has_room = [&](NodeId node, uint32_t places) {
    const auto found = statuses.find(node);
    if (found == statuses.end()) return false;
    const pb::DataNodeStatus& disk = found->second;
    return disk.free_bytes() >=
           disk.live_bytes() / places + disk.capacity_bytes() / kFreePartAfterSwap;
  };
  const std::vector<pb::BeginMoves::Move> moves = PlanSwaps(map, {.has_room = has_room});
  return moves.empty() ? absl::OkStatus() : BeginMoves(context, moves);
}

// The nodes adopt their places before anybody writes to them: a late request to delete what one of
// them had of a place before would take what is new, and was counted for a write's quorum.
absl::Status MovePlacesJob::BeginMoves(JobContext& context,
                                       const std::vector<pb::BeginMoves::Move>& moves) {
  DataNodes::Adoptions adoptions;
  for (const pb::BeginMoves::Move& move : moves) {
    pb::AdoptPlacesRequest::Adoption& adoption = adoptions[move.to()].emplace_back();
    adoption.set_placement_group(move.placement_group());
    adoption.set_membership(move.membership() + 1);  // that it has once the move has begun
  }
  const std::set<NodeId> adopted = nodes_.Adopt(context, adoptions);
  pb::Operation operation;
  for (const pb::BeginMoves::Move& move : moves) {
    if (adopted.contains(move.to())) *operation.mutable_begin_moves()->add_moves() = move;
  }
  if (!operation.has_begin_moves()) return absl::OkStatus();
  return Execute(context.metadata, kSystemGroup, std::move(operation), {.signal = context.signal})
      .status();
}

// Groups whose move is at this step and has waited as long as the step asks for.
Groups MovePlacesJob::Due(JobContext& context, pb::PlaceMove::Step step) {
  Groups due;
  const int64_t now_ms = context.clock.MonotonicMs();
  for (const pb::PlacementGroup& group : context.cluster->map().placement_groups()) {
    if (!group.has_move()) {
      waits_.erase(group.id());
      continue;
    }
    if (group.move().step() != step || due.size() == kMaxSteps) continue;
    Wait& wait = waits_[group.id()];
    if (wait.membership != group.membership() || wait.step != step) {
      const bool first = step == pb::PlaceMove::WRITING_BOTH;
      wait = {group.membership(), step, now_ms + (first ? kNoticeMs : 0)};
    }
    if (now_ms >= wait.until_ms) due.push_back(&group);
  }
  return due;
}

void MovePlacesJob::LookAgain(JobContext& context, const pb::PlacementGroup& group) {
  Wait& wait = waits_[group.id()];
  wait.until_ms = context.clock.MonotonicMs() + wait.backoff.NextMs();
}

// Every group of the metadata refuses what was placed before.
absl::StatusOr<Groups> MovePlacesJob::Fence(JobContext& context, const Groups& groups) {
  OPENEFS_RETURN_IF_ERROR(FenceOlderWriters(context, NamespaceGroups(*context.cluster), groups));
  return groups;
}

absl::StatusOr<Groups> MovePlacesJob::Copy(JobContext& context, const Groups& groups) {
  return Each(context, groups, &MovePlacesJob::CopyOne);
}

absl::StatusOr<Groups> MovePlacesJob::Clean(JobContext& context, const Groups& groups) {
  return Each(context, groups, &MovePlacesJob::CleanOne);
}

// Those of which `finish` says that they are through; at the others it looks again later.
absl::StatusOr<Groups> MovePlacesJob::Each(JobContext& context, const Groups& groups,
                                           Finish finish) {
  Groups finished;
  for (const pb::PlacementGroup* group : groups) {
    const absl::StatusOr<bool> done = (this->*finish)(context, *group);
    if (!done.ok()) return done.status();
    if (*done) {
      finished.push_back(group);
    } else {
      LookAgain(context, *group);
    }
  }
  return finished;
}

// True: the new node has everything that there is to have.
absl::StatusOr<bool> MovePlacesJob::CopyOne(JobContext& context, const pb::PlacementGroup& group) {
  const pb::PlaceMove& move = group.move();
  Wait& wait = waits_[group.id()];
  if (context.clock.MonotonicMs() < wait.recheck_ms) {
    const auto last =
        CheckPlace(context, nodes_, group, move.place(), move.to(), wait.watched_after);
    if (last.ok() && last->lacking.size() > kWatchedBlobs / 2) return false;
  }
  wait.recheck_ms = 0;
  const auto check = CheckPlace(context, nodes_, group, move.place(), move.to());
  if (absl::IsCancelled(check.status())) return check.status();
  if (!check.ok()) {
    Log(LogLevel::kWarning, "control.move.unchecked",
        {{"placement_group", group.id()}, {"error", check.status().ToString()}});
    return false;
  }
  if (check->lacking.empty()) return true;
  // Repair has had its time: what is missing still may be lost for good.
  if (wait.backoff.PeekMs() >= kMaxLookAgainMs) {
    const absl::StatusOr<bool> lost = LacksOnlyLost(context, group, check->lacking);
    if (!lost.ok() || *lost) return lost;
  }
  if (absl::Status queued = QueueRepairs(context, check->lacking); !queued.ok()) return queued;
  if (const size_t blobs = check->lacking.size(); blobs > kWatchedBlobs) {
    wait.watched_after = check->lacking[blobs - kWatchedBlobs - 1].id;
    wait.recheck_ms = context.clock.MonotonicMs() + static_cast<int64_t>(blobs) * kRecheckMsPerBlob;
  }
  return false;
}

// Files that are damaged anyway must not keep a place from moving: it would hold up its group, and
// a drain, until somebody removes them. They stay queued for repair. Readers wait for a node that
// was given up (datastore/client/find_misplaced.h), and when it returns, the comparison brings home
// what it still has of them (compare.cc).
absl::StatusOr<bool> MovePlacesJob::LacksOnlyLost(JobContext& context,
                                                  const pb::PlacementGroup& group,
                                                  const std::vector<Stretch::Lacking>& lacking) {
  std::set<BlobId> blobs;
  for (const Stretch::Lacking& blob : lacking) blobs.insert(blob.id);
  const auto lost = LostForPlace(context, nodes_, group, group.move().place(), blobs, now_ms_);
  if (absl::IsCancelled(lost.status())) return lost.status();
  if (!lost.ok() || lost->size() != blobs.size()) return false;
  Log(LogLevel::kError, "control.move.blobs_lost",
      {{"placement_group", group.id()}, {"blobs", blobs.size()}});
  return true;
}

// Fragments of blobs in use that the place's holder does not have: the other node may have the last
// ones. Nothing: it cannot be said now.
absl::StatusOr<std::optional<std::set<BlobId>>> MovePlacesJob::LackedByHolder(
    JobContext& context, const pb::PlacementGroup& group) {
  const auto check = CheckPlace(context, nodes_, group, group.move().place(), group.move().to());
  if (absl::IsCancelled(check.status())) return check.status();
  if (!check.ok()) return std::nullopt;
  std::set<BlobId> lacked;
  for (const Stretch::Lacking& blob : check->lacking) lacked.insert(blob.id);
  return lacked;
}

// Deletes what the place's last node still has of it and its holder has too. True: that is done, or
// one of the two is not there. What is left then is a matter of the comparison (compare.cc).
absl::StatusOr<bool> MovePlacesJob::CleanOne(JobContext& context, const pb::PlacementGroup& group) {
  const NodeId node = group.move().from();
  const pb::ClusterMap& map = context.cluster->map();
  if (!IsUp(map, node) || !IsUp(map, group.move().to())) return true;
  const auto lacked = LackedByHolder(context, group);
  if (!lacked.ok()) return lacked.status();
  if (!lacked->has_value()) return false;
  const auto id = static_cast<uint16_t>(group.id());
  BlobId after = BlobId::Make(id, 0, 0);
  while (after < LastBlobOf(id)) {
    const auto pages = nodes_.List(context, {node}, after);
    if (context.signal->Stopped()) return absl::CancelledError("stopping");
    const auto page = pages.find(node);
    if (page == pages.end()) return false;
    std::vector<FragmentId> left;
    for (const pb::ListFragmentsResponse::Entry& entry : page->second.entries) {
      const BlobId blob = FromProto(entry.fragment().blob());
      if (blob > LastBlobOf(id)) break;
      const bool moved = entry.fragment().index() == group.move().place();
      if (moved && !(*lacked)->contains(blob)) left.push_back({blob, group.move().place()});
    }
    if (!left.empty() && !nodes_.Leave(context, node, left, group.membership())) {
      return false;
    }
    after = page->second.end ? LastBlobOf(id)
                             : FromProto(page->second.entries.back().fragment().blob());
  }
  return true;
}

}  // namespace

std::unique_ptr<Job> MakeMovePlacesJob() { return std::make_unique<MovePlacesJob>(); }

}  // namespace openefs::control
