// Comparing: what the metadata refers to and data nodes do not have is queued for repair, damaged
// fragments too; what data nodes have and nothing refers to is deleted. Without it nobody would
// miss a fragment that its node has forgotten, nor find one whose front-end died before its commit,
// nor one whose node was down when its blob was collected.
#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/assign_or_return.h"
#include "common/log.h"
#include "common/return_if_error.h"
#include "control/cluster/placement/fragment_places.h"
#include "control/cluster/repair/check_blobs.h"
#include "control/cluster/repair/comparison.h"
#include "control/cluster/repair/deletion_guard.h"
#include "control/cluster/repair/jobs.h"
#include "control/cluster/repair/node_sweeps.h"
#include "control/cluster/repair/reconciled_nodes.h"
#include "control/core/records/test_scale.h"
#include "control/core/scheduler/job.h"

namespace openefs::control {
namespace {

constexpr int64_t kLookMs = 2'000;  // how often it looks whether a pass is due
constexpr int64_t kPassIntervalMs = 6 * 60 * 60 * 1'000;  // from one beginning to the next
constexpr int64_t kDamageLookMs = 60 * 1'000;             // whether a node has met damage since
constexpr int64_t kRetryMs = 10 * 60 * 1'000;  // after a pass that did not hear everybody
// By then front-ends have the map of the last move, which they poll twice a second.
constexpr int64_t kAfterRebalancingMs = 10'000;
constexpr int64_t kMaxRestMs = 5'000;
constexpr int64_t kMaxRestFactor = 9;
constexpr int64_t kShortStretchMs = 6;
constexpr int64_t kPollAgainMs = 5'000;  // after a sweep, and while a node does not answer
// Repeating fewer costs less than storing the progress.
constexpr uint64_t kCheckpointFragments = 1'000;
constexpr char kReconciliationKey[] = "reconciliation";

// The job rests so many times as long as it worked, which leaves nine tenths of each data node's
// time to clients. A stretch occupies about six nodes, so a larger cluster needs less rest. The
// metadata takes part in every stretch, so some rest remains.
int64_t RestFactor(const pb::ClusterMap& map) {
  const int64_t up = std::ranges::count(map.data_nodes(), pb::NODE_UP, &pb::DataNode::status);
  return std::clamp<int64_t>(10 * 6 / std::max<int64_t>(up, 1) - 1, 1, kMaxRestFactor);
}

class CompareJob final : public Job {
 public:
  const char* name() const override { return "compare"; }
  int64_t interval_ms() const override { return kLookMs; }
  // For the many small placement groups of a large cluster, the usual pause would outlast the rest.
  int64_t longest_pause_ms() const override { return kShortStretchMs * rest_factor_; }
  absl::StatusOr<RoundEnd> RunRound(JobContext& context) override;

 private:
  // The comparison of one placement group, and who waits for it.
  struct Visit {
    uint16_t group = 0;
    bool in_pass = false;
    std::set<NodeId> sweeps;
  };

  absl::Status Poll(JobContext& context);
  void PollSoon(JobContext& context);
  void Resume(const std::string& stored);
  void Checkpoint(JobContext& context);
  void NoticeRebalancing(JobContext& context);
  void RequestPass() { progress_.set_next_pass_ms(0); }
  void BeginPassIfDue(JobContext& context);
  void BeginVisit();
  absl::Status CompareStretch(JobContext& context);
  RoundEnd EndVisit(JobContext& context);
  void EndPass(JobContext& context);
  absl::Status QueueLacking(JobContext& context, const std::vector<Stretch::Lacking>& blobs);
  void NoticeApproval(JobContext& context);
  absl::Status DeleteGarbage(JobContext& context, const Stretch& stretch);
  absl::StatusOr<RoundEnd> DeleteDeferred(JobContext& context);
  void Delete(JobContext& context, const FragmentsByNode& garbage);
  void BringHome(JobContext& context, const std::vector<Stretch::Astray>& astray);

  Comparison comparison_;
  DeletionGuard guard_;
  DeletionGuard::Decision decision_;  // of the last pass
  pb::ReconciliationProgress progress_;
  NodeSweeps sweeps_{&progress_};
  std::optional<Visit> visit_;
  std::string stored_progress_;  // the records, as last read or written
  std::set<uint64_t> stored_marks_;
  uint64_t unstored_fragments_ = 0;  // compared since the last checkpoint
  int64_t rest_factor_ = kMaxRestFactor;
  int64_t rest_until_ms_ = 0;             // monotonic
  int64_t next_poll_ms_ = 0;              // monotonic
  std::optional<uint64_t> memberships_;   // their sum over all placement groups
  std::optional<int64_t> rebalanced_ms_;  // monotonic; unset once a pass is due for it

  metrics::Counter& fragments_ =
      metrics::GetCounter("openefs_compare_fragments_total", "Fragments checked by reconciliation");
  metrics::Counter& missing_ = metrics::GetCounter(
      "openefs_compare_missing_total", "Blobs found to lack fragments, or to have damaged ones");
  metrics::Counter& garbage_ = metrics::GetCounter(
      "openefs_compare_garbage_total", "Unreferenced fragments deleted by reconciliation");
  metrics::Gauge& held_ = metrics::GetGauge("openefs_compare_held_blobs",
                                            "Unreferenced blobs whose deletion waits for approval");
  metrics::Gauge& percent_ = metrics::GetGauge("openefs_compare_pass_percent",
                                               "Progress of the current reconciliation pass");
  metrics::Gauge& last_pass_ =
      metrics::GetGauge("openefs_compare_last_pass_timestamp_seconds",
                        "End of the last full reconciliation pass, in Unix seconds");
};

absl::StatusOr<RoundEnd> CompareJob::RunRound(JobContext& context) {
  if (sweeps_.NoticeMap(context.cluster->map())) next_poll_ms_ = 0;
  if (context.clock.MonotonicMs() >= next_poll_ms_) OPENEFS_RETURN_IF_ERROR(Poll(context));
  if (!sweeps_.AllAnswer()) PollSoon(context);
  NoticeRebalancing(context);
  NoticeApproval(context);
  if (!decision_.to_delete.empty()) return DeleteDeferred(context);
  BeginPassIfDue(context);
  if (!visit_.has_value()) BeginVisit();
  if (!visit_.has_value()) {
    percent_.Set(0);
    return RoundEnd::kIdle;
  }
  const int64_t started_ms = context.clock.MonotonicMs();
  if (started_ms < rest_until_ms_) return RoundEnd::kMore;
  const absl::Status compared = CompareStretch(context);
  const int64_t ended_ms = context.clock.MonotonicMs();
  rest_factor_ = RestFactor(context.cluster->map());
  rest_until_ms_ = ended_ms + std::min((ended_ms - started_ms) * rest_factor_, kMaxRestMs);
  if (!compared.ok()) return compared;
  return comparison_.HasFinished(visit_->group) ? EndVisit(context) : RoundEnd::kMore;
}

absl::Status CompareJob::Poll(JobContext& context) {
  metadata::RecordStore records(&context.metadata, context.signal);
  OPENEFS_ASSIGN_OR_RETURN(const metadata::Record stored, records.Read(kReconciliationKey));
  OPENEFS_ASSIGN_OR_RETURN(stored_marks_, ReadReconciledMarks(records));
  if (stored.value != stored_progress_) Resume(stored.value);
  if (const auto held = ReadHeldDeletion(records); held.ok() && held->unreferenced != 0)
    decision_.held_blobs = held->unreferenced;
  held_.Set(static_cast<int64_t>(decision_.held_blobs));
  sweeps_.Poll(context, comparison_.nodes(), stored_marks_,
               [&](const auto& damage) { return QueueLacking(context, damage); });
  next_poll_ms_ = context.clock.MonotonicMs() + ScaledWaitMs(kDamageLookMs);
  Checkpoint(context);
  return absl::OkStatus();
}

void CompareJob::PollSoon(JobContext& context) {
  next_poll_ms_ = std::min(next_poll_ms_, context.clock.MonotonicMs() + ScaledWaitMs(kPollAgainMs));
}

// Another process has run the job. Without a valid record, everything is due.
void CompareJob::Resume(const std::string& stored) {
  stored_progress_ = stored;
  if (!progress_.ParseFromString(stored)) progress_.Clear();
  visit_.reset();
  guard_ = DeletionGuard(progress_.pass().blobs_in_use(), progress_.pass().unreferenced_blobs());
  decision_.held_blobs = 0;
  memberships_ = progress_.memberships();
  last_pass_.Set(progress_.last_pass_ms() / 1'000);
}

// The next poll repeats a write that fails. A stale checkpoint only makes a successor repeat work.
void CompareJob::Checkpoint(JobContext& context) {
  unstored_fragments_ = 0;
  metadata::RecordStore records(&context.metadata, context.signal);
  const std::string progress = progress_.SerializeAsString();
  if (progress != stored_progress_ &&
      records.Change(metadata::RecordChange().Put(kReconciliationKey, progress)).ok()) {
    stored_progress_ = progress;
  }
  const std::set<uint64_t> marks = sweeps_.CheckedMarks();
  if (marks != stored_marks_ && RecordReconciledMarks(records, marks).ok()) stored_marks_ = marks;
}

// A front-end with an older map may write to a slot's former node after the move has emptied it.
void CompareJob::NoticeRebalancing(JobContext& context) {
  const int64_t now_ms = context.clock.MonotonicMs();
  uint64_t memberships = 0;
  for (const pb::PlacementGroup& group : context.cluster->map().placement_groups()) {
    memberships += group.membership();
  }
  if (memberships_.has_value() && *memberships_ != memberships) rebalanced_ms_ = now_ms;
  memberships_ = memberships;
  if (!rebalanced_ms_.has_value() || now_ms < *rebalanced_ms_ + kAfterRebalancingMs) return;
  rebalanced_ms_.reset();
  RequestPass();
}

void CompareJob::NoticeApproval(JobContext& context) {
  if (progress_.has_pass() || decision_.held_blobs == 0) return;
  metadata::RecordStore records(&context.metadata, context.signal);
  const absl::StatusOr<HeldDeletion> held = ReadHeldDeletion(records);
  if (held.ok() && held->approved) RequestPass();
}

void CompareJob::BeginPassIfDue(JobContext& context) {
  const int64_t now_ms = context.clock.WallMs();
  const int64_t wait_ms = progress_.next_pass_ms() - now_ms;
  // A much longer wait than the interval comes from a wrong clock.
  if (progress_.has_pass() || (wait_ms > 0 && wait_ms < 2 * kPassIntervalMs)) return;
  progress_.mutable_pass()->set_next_group(0);
  progress_.set_next_pass_ms(now_ms + kPassIntervalMs);
  if (!rebalanced_ms_.has_value()) progress_.set_memberships(memberships_.value_or(0));
}

void CompareJob::BeginVisit() {
  const auto of_pass = static_cast<uint16_t>(progress_.pass().next_group());
  const std::optional<uint16_t> of_sweeps = sweeps_.NextGroup();
  if (!of_sweeps.has_value() && !progress_.has_pass()) return;
  const uint16_t group = of_sweeps.value_or(of_pass);
  visit_ = Visit{group, progress_.has_pass() && group == of_pass, sweeps_.WaitingFor(group)};
  comparison_.Seek(group);
}

// A node that adopted a place for a move that never began refuses deletions until the group's
// membership rises. A move that is given up in the entry that begins it brings that about.
void EndUnusedAdoption(JobContext& context, const Stretch& stretch, NodeId node,
                       const FragmentId& stray) {
  std::vector<pb::Operation> operations(2);
  pb::BeginMoves::Move& move = *operations[0].mutable_begin_moves()->add_moves();
  move.set_placement_group(stretch.placement_group);
  move.set_membership(stretch.membership);
  move.set_place(stray.index);
  move.set_to(node);
  pb::AdvanceMoves::Advance& back = *operations[1].mutable_advance_moves()->add_advances();
  back.set_placement_group(stretch.placement_group);
  back.set_membership(stretch.membership + 1);
  back.set_give_up(true);
  // The next pass tries again.
  ExecuteAll(context.signal, context.metadata, kSystemGroup, std::move(operations)).IgnoreError();
}

absl::Status CompareJob::CompareStretch(JobContext& context) {
  OPENEFS_ASSIGN_OR_RETURN(const Stretch stretch, comparison_.NextIn(context, visit_->group));
  const pb::ClusterMap& map = context.cluster->map();
  percent_.Set(comparison_.Percent(map));
  fragments_.Add(stretch.fragments);
  unstored_fragments_ += stretch.fragments;
  absl::Status done = QueueLacking(context, stretch.lacking);
  if (done.ok()) done = DeleteGarbage(context, stretch);
  for (const auto& [node, fragments] : stretch.strays) {
    const bool left = comparison_.nodes().Leave(context, node, fragments, stretch.membership);
    if (left) garbage_.Add(fragments.size());  // otherwise the next pass finds them again
    if (!left && IsUp(map, node)) EndUnusedAdoption(context, stretch, node, fragments.front());
  }
  BringHome(context, stretch.astray);
  if (!done.ok() && !absl::IsCancelled(done))
    Log(LogLevel::kWarning, "control.compare.failed", {{"error", done.ToString()}});
  const auto is_up = [&](const auto& unheard) { return IsUp(map, unheard.first); };
  if (visit_->in_pass && (!done.ok() || std::ranges::any_of(stretch.unheard, is_up)))
    progress_.mutable_pass()->set_incomplete(true);
  for (const NodeId node : std::exchange(visit_->sweeps, {})) {
    if (done.ok() && !stretch.unheard.contains(node)) {
      visit_->sweeps.insert(node);
    } else {
      sweeps_.Suspend(node);
    }
  }
  return absl::OkStatus();
}

RoundEnd CompareJob::EndVisit(JobContext& context) {
  const pb::ClusterMap& map = context.cluster->map();
  const Visit visit = *std::exchange(visit_, std::nullopt);
  bool sweep_ended = false;
  for (const NodeId node : visit.sweeps) {
    if (!comparison_.KnowsNextOf(node)) {
      sweeps_.Suspend(node);
      continue;
    }
    const std::optional<uint16_t> next = comparison_.NextGroup(map, node);
    sweeps_.Advance(node, next);
    sweep_ended |= !next.has_value();
  }
  if (sweep_ended) PollSoon(context);
  const std::optional<uint16_t> next = comparison_.NextGroup(map);
  const bool pass_ended = visit.in_pass && !next.has_value();
  if (pass_ended) {
    EndPass(context);
  } else if (visit.in_pass) {
    progress_.mutable_pass()->set_next_group(*next);
    progress_.mutable_pass()->set_blobs_in_use(guard_.in_use());
    progress_.mutable_pass()->set_unreferenced_blobs(guard_.unreferenced());
  }
  if (sweep_ended || pass_ended || unstored_fragments_ >= kCheckpointFragments) Checkpoint(context);
  return pass_ended && decision_.to_delete.empty() ? RoundEnd::kDone : RoundEnd::kMore;
}

void CompareJob::EndPass(JobContext& context) {
  metadata::RecordStore records(&context.metadata, context.signal);
  decision_ = std::exchange(guard_, {}).Decide(records);
  held_.Set(static_cast<int64_t>(decision_.held_blobs));
  if (decision_.more) RequestPass();
  const int64_t now_ms = context.clock.WallMs();
  // The next pass does not follow at once merely because this one outlasted the interval.
  if (progress_.next_pass_ms() != 0 && progress_.next_pass_ms() < now_ms)
    progress_.set_next_pass_ms(now_ms + kPassIntervalMs);
  if (progress_.pass().incomplete()) {
    progress_.set_next_pass_ms(std::min(progress_.next_pass_ms(), now_ms + ScaledWaitMs(kRetryMs)));
  } else {
    progress_.set_last_pass_ms(now_ms);
    last_pass_.Set(now_ms / 1'000);
  }
  progress_.clear_pass();
}

absl::Status CompareJob::QueueLacking(JobContext& context,
                                      const std::vector<Stretch::Lacking>& blobs) {
  if (blobs.empty()) return absl::OkStatus();
  const absl::Status queued = QueueRepairs(context, blobs);
  if (!queued.ok()) return queued;
  missing_.Add(blobs.size());
  context.items.Add(blobs.size());
  Log(LogLevel::kWarning, "control.compare.fragments_missing", {{"blobs", blobs.size()}});
  return queued;
}

// With these fragments repair may be able to rebuild the others of their blobs.
void CompareJob::BringHome(JobContext& context, const std::vector<Stretch::Astray>& astray) {
  uint64_t brought = 0;
  for (const Stretch::Astray& fragment : astray) {
    if (context.signal->Stopped()) return;
    if (!IsUp(context.cluster->map(), fragment.home)) continue;
    const bool copied =
        comparison_.nodes().Copy(context, fragment.id, fragment.length, fragment.at, fragment.home);
    brought += copied ? 1 : 0;
  }
  if (brought == 0) return;
  RequestPass();  // which deletes them where they were
  context.items.Add(brought);
  Log(LogLevel::kInfo, "control.compare.brought_home", {{"fragments", brought}});
}

absl::Status CompareJob::DeleteGarbage(JobContext& context, const Stretch& stretch) {
  const absl::StatusOr<FragmentsByNode> garbage = FindGarbage(context, stretch.unknown);
  if (!garbage.ok()) return garbage.status();
  // Only a pass has the totals over all groups, so a sweep leaves guarded blobs to one.
  DeletionGuard of_sweep;
  DeletionGuard& guard = visit_->in_pass ? guard_ : of_sweep;
  Delete(context, guard.Screen(context.cluster->map(), stretch, *garbage));
  const bool pass_follows = progress_.has_pass() && progress_.pass().next_group() <= visit_->group;
  if (of_sweep.unreferenced() > 0 && !pass_follows) RequestPass();
  return absl::OkStatus();
}

// The metadata is asked again, because it may have been recovered since the pass began.
absl::StatusOr<RoundEnd> CompareJob::DeleteDeferred(JobContext& context) {
  const absl::StatusOr<FragmentsByNode> garbage = FindGarbage(context, decision_.to_delete.back());
  if (!garbage.ok()) return garbage.status();
  Delete(context, *garbage);
  decision_.to_delete.pop_back();
  return decision_.to_delete.empty() ? RoundEnd::kDone : RoundEnd::kMore;
}

void CompareJob::Delete(JobContext& context, const FragmentsByNode& garbage) {
  if (garbage.empty()) return;
  const std::set<NodeId> forgotten = comparison_.nodes().Delete(context, garbage);
  for (const auto& [node, fragments] : garbage) {
    if (!forgotten.contains(node)) continue;  // the next pass finds them again
    garbage_.Add(fragments.size());
    context.items.Add(fragments.size());
  }
}

}  // namespace

std::unique_ptr<Job> MakeCompareJob() { return std::make_unique<CompareJob>(); }

}  // namespace openefs::control
