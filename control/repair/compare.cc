// Comparing: what the metadata refers to and data nodes do not have is queued for repair, damaged
// fragments too; what data nodes have and nothing refers to is deleted. Without it nobody would
// miss a fragment that its node has forgotten, nor find one whose front-end died before its commit,
// nor one whose node was down when its blob was collected.
#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/log.h"
#include "control/placement/fragment_places.h"
#include "control/records/test_scale.h"
#include "control/repair/check_blobs.h"
#include "control/repair/comparison.h"
#include "control/repair/deletion_guard.h"
#include "control/repair/jobs.h"
#include "control/repair/reconciled_nodes.h"
#include "control/scheduler/job.h"

namespace openefs::control {
namespace {

constexpr int64_t kLookMs = 2'000;  // how often it looks whether a pass is due
constexpr int64_t kPassIntervalMs = 6 * 60 * 60 * 1'000;  // from one beginning to the next
constexpr int64_t kDamageLookMs = 60 * 1'000;             // whether a node has met damage since
constexpr int64_t kRetryMs = 10 * 60 * 1'000;  // after a pass that did not hear everybody
// By then front-ends have the map of the last move, which they poll twice a second.
constexpr int64_t kAfterRebalancingMs = 10'000;
// It rests so many times as long as it worked: nodes and metadata belong to the clients.
constexpr int64_t kRest = 9;
constexpr int64_t kMaxRestMs = 5'000;

class CompareJob final : public Job {
 public:
  const char* name() const override { return "compare"; }
  int64_t interval_ms() const override { return kLookMs; }
  absl::StatusOr<RoundEnd> RunRound(JobContext& context) override;

 private:
  void NoticeReturns(const pb::ClusterMap& map);
  void NoticeRebalancing(JobContext& context);
  void NoticeDamage(JobContext& context);
  absl::StatusOr<RoundEnd> CompareStretch(JobContext& context);
  void EndPass(JobContext& context);
  void RecordChecked(JobContext& context);
  absl::Status QueueLacking(JobContext& context, const std::vector<Stretch::Lacking>& blobs);
  void NoticeApproval(JobContext& context);
  absl::Status DeleteGarbage(JobContext& context, const Stretch& stretch);
  absl::StatusOr<RoundEnd> DeleteDeferred(JobContext& context);
  void Delete(JobContext& context, const FragmentsByNode& garbage);
  void BringHome(JobContext& context, const std::vector<Stretch::Astray>& astray);

  Comparison comparison_;
  DeletionGuard guard_;
  DeletionGuard::Decision decision_;  // of the last pass
  bool passing_ = false;
  bool heard_all_ = true;      // in this pass, of those that are up
  bool brought_home_ = false;  // in this pass: what was copied is to be deleted where it was
  int64_t began_ms_ = 0;       // the pass
  int64_t rest_until_ms_ = 0;  // monotonic
  int64_t next_pass_ms_ = 0;   // monotonic; 0: at once
  int64_t next_damage_look_ms_ = 0;
  LossMarks marks_;     // as the nodes last reported them; none that are 0
  LossMarks checking_;  // from before this pass, of the nodes that it has heard throughout
  LossMarks checked_;   // by an earlier pass, and not recorded yet
  std::set<std::pair<NodeId, std::string>> up_;  // nodes and their stores, when it last looked
  std::optional<uint64_t> memberships_;          // their sum over all placement groups
  std::optional<int64_t> rebalanced_ms_;         // monotonic; unset once a pass is due for it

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
  NoticeReturns(context.cluster->map());
  NoticeRebalancing(context);
  NoticeDamage(context);
  NoticeApproval(context);
  if (!decision_.to_delete.empty()) return DeleteDeferred(context);
  if (!passing_ && context.clock.MonotonicMs() < next_pass_ms_) return RoundEnd::kIdle;
  if (!passing_) {
    passing_ = true;
    heard_all_ = true;
    brought_home_ = false;
    checking_ = marks_;
    began_ms_ = context.clock.MonotonicMs();
    next_pass_ms_ = began_ms_ + kPassIntervalMs;
  }
  const int64_t started_ms = context.clock.MonotonicMs();
  if (started_ms < rest_until_ms_) return RoundEnd::kMore;
  const absl::StatusOr<RoundEnd> end = CompareStretch(context);
  const int64_t ended_ms = context.clock.MonotonicMs();
  rest_until_ms_ = ended_ms + std::min((ended_ms - started_ms) * kRest, kMaxRestMs);
  return end;
}

// A node that was away may have lost something, and has what was collected meanwhile.
void CompareJob::NoticeReturns(const pb::ClusterMap& map) {
  std::set<std::pair<NodeId, std::string>> up;
  for (const pb::DataNode& node : map.data_nodes()) {
    if (node.status() == pb::NODE_UP) up.emplace(node.node_id(), node.store_id());
  }
  if (!std::includes(up_.begin(), up_.end(), up.begin(), up.end())) {
    next_pass_ms_ = 0;
    next_damage_look_ms_ = 0;
  }
  up_ = std::move(up);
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
  next_pass_ms_ = 0;
}

// Nodes count what reads and scrubbers find damaged, and what a start finds gone. A node that
// restarts too quickly to be marked down may still have lost fragments.
void CompareJob::NoticeDamage(JobContext& context) {
  const int64_t now_ms = context.clock.MonotonicMs();
  if (now_ms < next_damage_look_ms_) return;
  next_damage_look_ms_ = now_ms + ScaledWaitMs(kDamageLookMs);
  std::set<NodeId> nodes;
  for (const auto& [node, store] : up_) nodes.insert(node);
  for (const auto& [node, status] : comparison_.nodes().Status(context, nodes)) {
    const uint64_t mark = LossMark(node, status);
    if (mark != 0 && std::exchange(marks_[node], mark) != mark) next_pass_ms_ = 0;
  }
  RecordChecked(context);
}

void CompareJob::RecordChecked(JobContext& context) {
  if (checked_.empty()) return;
  metadata::RecordStore records(&context.metadata, context.signal);
  if (RecordReconciledMarks(records, checked_, marks_).ok()) checked_.clear();
}

void CompareJob::NoticeApproval(JobContext& context) {
  if (passing_ || decision_.held_blobs == 0) return;
  metadata::RecordStore records(&context.metadata, context.signal);
  const absl::StatusOr<HeldDeletion> held = ReadHeldDeletion(records);
  if (held.ok() && held->approved) next_pass_ms_ = 0;
}

absl::StatusOr<RoundEnd> CompareJob::CompareStretch(JobContext& context) {
  const auto stretch = comparison_.Next(context);
  if (!stretch.ok()) return stretch.status();
  const pb::ClusterMap& map = context.cluster->map();
  percent_.Set(comparison_.Percent(map));
  if (!stretch->has_value()) {
    EndPass(context);
    return decision_.to_delete.empty() ? RoundEnd::kDone : RoundEnd::kMore;
  }
  fragments_.Add((*stretch)->fragments);
  for (const auto& [node, blobs] : (*stretch)->unheard) {
    heard_all_ &= !IsUp(map, node);
    checking_.erase(node);
  }
  absl::Status done = QueueLacking(context, (*stretch)->lacking);
  if (done.ok()) done = DeleteGarbage(context, **stretch);
  for (const auto& [node, fragments] : (*stretch)->strays) {
    const size_t count = fragments.size();
    const bool left = comparison_.nodes().Leave(context, node, fragments, (*stretch)->membership);
    if (left) garbage_.Add(count);  // otherwise the next pass finds them again
  }
  BringHome(context, (*stretch)->astray);
  if (absl::IsCancelled(done)) return done;
  if (!done.ok()) {
    heard_all_ = false;
    checking_.clear();
    Log(LogLevel::kWarning, "control.compare.failed", {{"error", done.ToString()}});
  }
  return RoundEnd::kMore;
}

void CompareJob::EndPass(JobContext& context) {
  passing_ = false;
  metadata::RecordStore records(&context.metadata, context.signal);
  decision_ = std::exchange(guard_, {}).Decide(records);
  held_.Set(static_cast<int64_t>(decision_.held_blobs));
  checked_ = checking_;
  RecordChecked(context);
  if (brought_home_ || decision_.more) next_pass_ms_ = 0;
  if (heard_all_) {
    last_pass_.Set(context.clock.WallMs() / 1'000);
  } else {
    next_pass_ms_ = std::min(next_pass_ms_, context.clock.MonotonicMs() + ScaledWaitMs(kRetryMs));
  }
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
  brought_home_ = true;
  context.items.Add(brought);
  Log(LogLevel::kInfo, "control.compare.brought_home", {{"fragments", brought}});
}

absl::Status CompareJob::DeleteGarbage(JobContext& context, const Stretch& stretch) {
  const absl::StatusOr<FragmentsByNode> garbage = FindGarbage(context, stretch.unknown);
  if (garbage.ok()) Delete(context, guard_.Screen(context.cluster->map(), stretch, *garbage));
  return garbage.status();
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
