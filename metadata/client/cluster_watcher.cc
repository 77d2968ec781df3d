#include "metadata/client/cluster_watcher.h"

#include <utility>

#include "common/clock.h"
#include "common/ids.h"
#include "common/metrics/metrics.h"
#include "metadata/client/cluster_changes.h"

namespace openefs::metadata {
namespace {

// Each reply also brings the cluster's time, and shows that the leader is alive.
constexpr uint32_t kStateWaitMs = 3'000;

bool IsState(const pb::SegmentResponse& reply) {
  return reply.results_size() == 1 && reply.results(0).has_cluster_state();
}

}  // namespace

ClusterWatcher::ClusterWatcher(MetadataClient* client,
                               std::function<void(const ClusterStatePtr&)> on_change,
                               int64_t poll_ms, std::function<void(int64_t)> on_time)
    : client_(client),
      on_change_(std::move(on_change)),
      poll_ms_(poll_ms),
      on_time_(std::move(on_time)),
      state_(std::make_shared<State>()),
      thread_([this] { Loop(); }) {}

ClusterWatcher::~ClusterWatcher() { Stop(); }

void ClusterWatcher::Stop() {
  {
    MutexLock lock(state_->mu);
    state_->stopping = true;
  }
  state_->changed.SignalAll();
  if (thread_.joinable()) thread_.join();
  for (const auto& done : TakeRefreshes()) done(false);
}

ClusterWatcher::Refresh ClusterWatcher::Refresher() const {
  return [state = state_](std::function<void(bool)> done) {
    {
      MutexLock lock(state->mu);
      if (!state->stopping) {
        state->refreshes.push_back(std::move(done));
        state->changed.SignalAll();
        return;
      }
    }
    done(false);
  };
}

std::vector<std::function<void(bool)>> ClusterWatcher::TakeRefreshes() {
  MutexLock lock(state_->mu);
  return std::exchange(state_->refreshes, {});
}

ClusterStatePtr ClusterWatcher::Latest() const {
  MutexLock lock(state_->mu);
  return state_->latest;
}

void ClusterWatcher::Loop() {
  uint64_t poll_index = 0;  // stays 0 while the leader holds no polls
  do {
    const ClusterStatePtr known = Latest();
    const auto refreshes = TakeRefreshes();  // those that come later want a later answer
    if (!refreshes.empty()) poll_index = 0;
    Ask(known.get(), poll_index);
    auto reply = AwaitReply(poll_index != 0);
    const bool fresh = reply != nullptr && IsState(*reply);
    poll_index = fresh ? reply->poll_index() : 0;
    if (fresh) Take(std::move(reply));
    for (const auto& done : refreshes) done(fresh);
  } while (Sleep());
}

void ClusterWatcher::Ask(const pb::ClusterState* known, uint64_t poll_index) {
  auto request = std::make_unique<pb::SegmentRequest>();
  request->set_group(kSystemGroup);
  *request->add_operations() = GetClusterChanges(known);
  request->set_wait_ms(kStateWaitMs);
  request->set_poll_index(poll_index);
  uint64_t question = 0;
  {
    MutexLock lock(state_->mu);
    question = state_->question;
  }
  client_->Execute(
      std::move(request),
      [state = state_, question](absl::StatusOr<std::unique_ptr<pb::SegmentResponse>> reply) {
        MutexLock lock(state->mu);
        if (question != state->question) return;
        state->replied = true;
        state->reply = reply.ok() ? *std::move(reply) : nullptr;
        state->changed.SignalAll();
      });
}

// Null: no answer, the watcher stops, or a refresh cannot wait for a poll that the leader holds.
std::unique_ptr<pb::SegmentResponse> ClusterWatcher::AwaitReply(bool is_held) {
  MutexLock lock(state_->mu);
  while (!state_->replied && !state_->stopping && (!is_held || state_->refreshes.empty())) {
    state_->changed.Wait(state_->mu);
  }
  ++state_->question;
  state_->replied = false;
  return state_->stopping ? nullptr : std::move(state_->reply);
}

void ClusterWatcher::Take(std::unique_ptr<pb::SegmentResponse> reply) {
  pb::ClusterState& answer = *reply->mutable_results(0)->mutable_cluster_state();
  TakeTime(static_cast<int64_t>(answer.time_ms()));
  const ClusterStatePtr known = Latest();
  const ClusterStatePtr latest = ApplyClusterChanges(known, std::move(answer));
  if (latest == known) return;
  {
    MutexLock lock(state_->mu);
    state_->latest = latest;
  }
  on_change_(latest);
}

void ClusterWatcher::TakeTime(int64_t time_ms) const {
  static metrics::Gauge& ahead = metrics::GetGauge(
      "openefs_clock_ahead_ms", "Offset of this host's clock from cluster time; positive if ahead");
  ahead.Set(SystemClock::Get()->WallMs() - time_ms);
  if (on_time_) on_time_(time_ms);
}

// False: the watcher stops.
bool ClusterWatcher::Sleep() {
  const int64_t end_ms = SystemClock::Get()->MonotonicMs() + poll_ms_;
  MutexLock lock(state_->mu);
  while (!state_->stopping && state_->refreshes.empty()) {
    const int64_t left_ms = end_ms - SystemClock::Get()->MonotonicMs();
    if (left_ms <= 0) return true;
    state_->changed.WaitForMs(state_->mu, left_ms);
  }
  return !state_->stopping;
}

}  // namespace openefs::metadata
