// All requests for one file system and access point at this front-end: throttled and counted.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <vector>
#include "absl/container/flat_hash_set.h"
#include "common/clock.h"
#include "common/mutex.h"
#include "server/traffic/activity.h"
#include "server/traffic/flow_settings.h"
#include "server/traffic/scheduler.h"
#include "server/traffic/throttle.h"

namespace openefs::traffic {

// Any thread.
class Flow : public std::enable_shared_from_this<Flow> {
 public:
  // `scheduler` and `clock` outlive every request.
  Flow(FlowSettings settings, Scheduler* scheduler, const Clock* clock);

  // ---- for connections

  // Settings that are older than the flow's are ignored.
  void Update(const FlowSettings& settings);
  void AddConnections(int change);
  // A request begins (1) or ends (-1) to wait.
  void AddParked(int change, size_t record_bytes);
  // Whether those that wait hold more memory than is left to every flow.
  bool HasParkedMuch() const;

  // As Throttle's. TryBegin sets the request's cost from `expected`.
  bool TryBegin(const metering::RequestIo& expected, int64_t now_ns, Request* request);
  bool MayOwe(uint64_t client);
  bool TryKeptTurn(Request* request, int64_t now_ns);
  void Wait(Waiter waiter);
  // A request that has not `had_turn` is owed.
  void End(const Request& request, bool had_turn, const std::string& address,
           const Outcome& outcome, int64_t now_ns);
  void Dismiss(const void* connection);

  Scheduler& scheduler() const { return *scheduler_; }
  // As the leader said last.
  BelowGuarantee below_guarantee() const {
    return below_guarantee_.load(std::memory_order_relaxed);
  }

  // The life cycle has to hear that the file was read.
  void NoteRead(InodeId inode);

  // ---- for the front-end's agents

  // Every 100 ms. Nothing: no client is at work.
  std::optional<pb::ShareThroughput::Demand> Tick();
  void SetRates(const pb::GrantsResult::Grant& grant);

  // Adds what was counted since the last call, and the most connections since then.
  void TakeReport(pb::RecordIo::Report* report);
  std::vector<InodeId> TakeReads();
  bool HasUntold();
  pb::Activity LastActivity();
  pb::Activity RecentActivity();
  // As Activity's. They also age in a flow that gets no Tick.
  uint64_t RecentBytes();
  FileSystemId fs_id() const { return fs_id_; }

 private:
  Cost CostOf(const metering::RequestIo& io) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  pb::Activity Named(pb::Activity activity) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void LimitUntilGranted() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Lets those go whose turn has come, and sets a timer for the next.
  void Dispatch(int64_t now_ns) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void SetTimer(int64_t now_ms, int64_t after_ms) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void OnTimer(int64_t due_ms);

  const FileSystemId fs_id_;
  Scheduler* const scheduler_;
  const Clock* const clock_;
  std::atomic<int64_t> parked_bytes_{0};
  std::atomic<BelowGuarantee> below_guarantee_{BelowGuarantee()};

  Mutex mu_;
  FlowSettings settings_ ABSL_GUARDED_BY(mu_);
  Throttle throttle_ ABSL_GUARDED_BY(mu_);
  bool has_grant_ ABSL_GUARDED_BY(mu_) = false;
  int64_t timer_ms_ ABSL_GUARDED_BY(mu_) = INT64_MAX;  // when the timer that counts is due
  Activity activity_ ABSL_GUARDED_BY(mu_);
  pb::IoStatistics io_ ABSL_GUARDED_BY(mu_);
  absl::flat_hash_set<InodeId> reads_ ABSL_GUARDED_BY(mu_);
  int connections_ ABSL_GUARDED_BY(mu_) = 0;
  int most_connections_ ABSL_GUARDED_BY(mu_) = 0;  // since the last report
};

}  // namespace openefs::traffic
