#include "server/traffic/flow.h"

#include <algorithm>
#include <utility>
#include "common/metering/throughput.h"
#include "common/timers.h"

namespace openefs::traffic {
namespace {

// Several seconds of the fastest reading of files that were not read for long. A file beyond it is
// noted when it is read again.
constexpr size_t kMostReads = 1 << 18;
constexpr int64_t kNsPerMs = 1'000'000;
// A timer that an earlier one replaces is not taken back, so none is set for longer.
constexpr int64_t kLongestTimerMs = 20;
// All slots of two clients, or eight large WRITEs.
constexpr int64_t kOwnParkedBytes = 8 << 20;
// What the front-end sets aside for any request.
constexpr size_t kLeastParkedBytes = 64 << 10;

}  // namespace

Flow::Flow(FlowSettings settings, Scheduler* scheduler, const Clock* clock)
    : fs_id_(settings.fs_id),
      scheduler_(scheduler),
      clock_(clock),
      settings_(std::move(settings)),
      activity_(clock->MonotonicNs()) {
  LimitUntilGranted();
}

// Until the leader has answered, the flow gets what an empty file system without credits would.
void Flow::LimitUntilGranted() {
  const uint64_t permitted = metering::PermittedRate(settings_.throughput, 0, 0);
  const uint64_t highest = settings_.access_point_rates.highest();
  pb::GrantsResult::Grant grant;
  grant.set_bytes_per_second(permitted == 0 || (highest != 0 && highest < permitted) ? highest
                                                                                     : permitted);
  throttle_.SetRates(grant, clock_->MonotonicNs());
}

void Flow::Update(const FlowSettings& settings) {
  MutexLock lock(mu_);
  if (settings.throughput.revision() >= settings_.throughput.revision()) settings_ = settings;
  if (!has_grant_) LimitUntilGranted();
}

void Flow::AddConnections(int change) {
  MutexLock lock(mu_);
  connections_ += change;
  most_connections_ = std::max(most_connections_, connections_);
}

void Flow::AddParked(int change, size_t record_bytes) {
  const auto bytes = static_cast<int64_t>(std::max(record_bytes, kLeastParkedBytes));
  parked_bytes_.fetch_add(change * bytes, std::memory_order_relaxed);
}

bool Flow::HasParkedMuch() const {
  return parked_bytes_.load(std::memory_order_relaxed) > kOwnParkedBytes;
}

Cost Flow::CostOf(const metering::RequestIo& io) const {
  return {static_cast<double>(metering::MeteredBytes(io)),
          static_cast<double>(metering::ThrottledIoNs(io, settings_.throughput))};
}

bool Flow::TryBegin(const metering::RequestIo& expected, int64_t now_ns, Request* request) {
  MutexLock lock(mu_);
  request->cost = CostOf(expected);
  return throttle_.TryBegin(*request, now_ns);
}

bool Flow::MayOwe(uint64_t client) {
  MutexLock lock(mu_);
  return throttle_.MayOwe(client);
}

bool Flow::TryKeptTurn(Request* request, int64_t now_ns) {
  MutexLock lock(mu_);
  return throttle_.TryKeptTurn(request, now_ns);
}

void Flow::Wait(Waiter waiter) {
  MutexLock lock(mu_);
  throttle_.Wait(std::move(waiter));
  Dispatch(clock_->MonotonicNs());
}

void Flow::End(const Request& request, bool had_turn, const std::string& address,
               const Outcome& outcome, int64_t now_ns) {
  MutexLock lock(mu_);
  metering::AddRequest(outcome.io, settings_.throughput, &io_);
  if (outcome.throttled) io_.set_throttled_requests(io_.throttled_requests() + 1);
  activity_.Add(address, outcome, now_ns);
  if (had_turn) {
    throttle_.End(request, CostOf(outcome.io), now_ns);
  } else {
    throttle_.Owe(request.client, CostOf(outcome.io));
  }
  Dispatch(now_ns);
}

void Flow::Dismiss(const void* connection) {
  MutexLock lock(mu_);
  for (Waiter& waiter : throttle_.TakeOf(connection)) waiter.go(false);
}

void Flow::Dispatch(int64_t now_ns) {
  for (Waiter& waiter : throttle_.TakeDue(now_ns)) waiter.go(true);
  const int64_t due_in_ns = throttle_.DueInNs(now_ns);
  if (due_in_ns != 0)
    SetTimer(now_ns / kNsPerMs, std::min(due_in_ns / kNsPerMs + 1, kLongestTimerMs));
}

// A request that has cost less than it was charged makes the next turn come sooner.
void Flow::SetTimer(int64_t now_ms, int64_t after_ms) {
  if (now_ms + after_ms >= timer_ms_) return;
  timer_ms_ = now_ms + after_ms;
  Timers::Get().RunAfter(after_ms, [weak = weak_from_this(), due_ms = timer_ms_] {
    if (const std::shared_ptr<Flow> flow = weak.lock()) flow->OnTimer(due_ms);
  });
}

void Flow::OnTimer(int64_t due_ms) {
  MutexLock lock(mu_);
  if (due_ms != timer_ms_) return;  // an earlier timer has taken its place
  timer_ms_ = INT64_MAX;
  if (connections_ > 0) Dispatch(clock_->MonotonicNs());  // otherwise the clock may be gone
}

void Flow::NoteRead(InodeId inode) {
  MutexLock lock(mu_);
  if (reads_.size() < kMostReads) reads_.insert(inode);
}

std::optional<pb::ShareThroughput::Demand> Flow::Tick() {
  MutexLock lock(mu_);
  const int64_t now_ns = clock_->MonotonicNs();
  activity_.Tick(now_ns);
  Dispatch(now_ns);
  if (throttle_.idle()) return std::nullopt;
  pb::ShareThroughput::Demand demand;
  demand.set_fs_id(fs_id_);
  demand.set_access_point(settings_.access_point);
  *demand.mutable_throughput() = settings_.throughput;
  *demand.mutable_access_point_rates() = settings_.access_point_rates;
  throttle_.Tick(now_ns, &demand);
  Dispatch(now_ns);
  return demand;
}

void Flow::SetRates(const pb::GrantsResult::Grant& grant) {
  MutexLock lock(mu_);
  const int64_t now_ns = clock_->MonotonicNs();
  has_grant_ = true;
  below_guarantee_.store(
      {grant.file_system_below_guarantee(), grant.access_point_below_guarantee()},
      std::memory_order_relaxed);
  throttle_.SetRates(grant, now_ns);
  Dispatch(now_ns);
}

void Flow::TakeReport(pb::RecordIo::Report* report) {
  MutexLock lock(mu_);
  if (settings_.throughput.revision() >= report->throughput().revision()) {
    report->set_fs_id(fs_id_);
    report->set_file_system(settings_.file_system);
    report->set_account(settings_.account);
    *report->mutable_throughput() = settings_.throughput;
  }
  if (io_.has_total()) metering::AddStatistics(std::exchange(io_, {}), report->mutable_io());
  report->set_connections(report->connections() +
                          static_cast<uint32_t>(std::exchange(most_connections_, connections_)));
}

std::vector<InodeId> Flow::TakeReads() {
  MutexLock lock(mu_);
  const absl::flat_hash_set<InodeId> reads = std::exchange(reads_, {});
  return {reads.begin(), reads.end()};
}

bool Flow::HasUntold() {
  MutexLock lock(mu_);
  return io_.has_total() || !reads_.empty() || !throttle_.idle();
}

pb::Activity Flow::Named(pb::Activity activity) const {
  activity.set_fs_id(fs_id_);
  activity.set_access_point(settings_.access_point);
  return activity;
}

pb::Activity Flow::LastActivity() {
  MutexLock lock(mu_);
  return Named(activity_.last());
}

pb::Activity Flow::RecentActivity() {
  MutexLock lock(mu_);
  return Named(activity_.Recent());
}

uint64_t Flow::RecentBytes() {
  MutexLock lock(mu_);
  activity_.Tick(clock_->MonotonicNs());
  return activity_.RecentBytes();
}

}  // namespace openefs::traffic
