#include "control/scheduler/background_window.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "metadata/client/execute_one.h"

namespace openefs::control {
namespace {

// As often as front-ends ask.
constexpr int64_t kAskMs = 100;
// A little later the leader forgets a flood, and no longer adjusts its window.
constexpr int64_t kRememberedMs = 500;
// With fewer runs a round would cost more than what it moves.
constexpr uint32_t kLeastRuns = 4;
// The leader opens the window while there is no flood, so the job must not begin with all of it.
constexpr double kMostGrowth = 1.25;
// More do not repair faster beside clients, and make them late (decision 0044).
constexpr double kPiecesBesideClients = 2;

}  // namespace

uint32_t BackgroundWindow::runs() const {
  return std::max(kLeastRuns, static_cast<uint32_t>(window_));
}

// The job outweighs no client that floods, so beside clients it leaves half of the time.
int64_t BackgroundWindow::RestMs(int64_t work_ms) const {
  const double times = std::max(runs() / window_ - 1, clients_work_ ? 1.0 : 0.0);
  return std::min<int64_t>(std::llround(static_cast<double>(work_ms) * times), kLongestRestMs);
}

// The share of a file system does not bound this: a job cannot grow beyond it as a client does, and
// would crawl beside many file systems that hardly work.
uint32_t BackgroundWindow::Pieces(JobContext& context) {
  if (context.clock.MonotonicMs() - asked_ms_ >= kAskMs) Update(context);
  if (!clients_work_) return static_cast<uint32_t>(std::max(window_, kPiecesBesideClients));
  const double half = flood_window_ == 0 ? kPiecesBesideClients : flood_window_ / 2;
  return static_cast<uint32_t>(std::clamp(half, 1.0, kPiecesBesideClients));
}

void BackgroundWindow::Rest(JobContext& context, int64_t work_ms) {
  Update(context);
  int64_t left_ms = RestMs(work_ms);
  for (; left_ms > 0 && context.signal->Sleep(std::min(left_ms, kAskMs)); left_ms -= kAskMs) {
    (void)AskLeader(context);  // so that the leader keeps its window
  }
}

void BackgroundWindow::Update(JobContext& context) {
  const bool was_forgotten = context.clock.MonotonicMs() - asked_ms_ > kRememberedMs;
  const std::optional<pb::GrantsResult::Grant> grant = AskLeader(context);
  if (grant) flood_window_ = grant->flood_window();
  if (was_forgotten) {
    // The answer says nothing about what so long a round did to clients. Shorter ones are heard of.
    clients_work_ = true;
    window_ = std::min(window_, std::max(window_ / 2, kLeastRuns / 2.0));
  } else if (grant) {
    Follow(*grant);
  }
}

void BackgroundWindow::Follow(const pb::GrantsResult::Grant& grant) {
  clients_work_ = grant.window() != 0;
  double window = window_ * kMostGrowth;
  if (clients_work_) window = std::min<double>(window, grant.window());
  if (grant.flood_window() != 0) window = std::min(window, grant.flood_window());
  window_ = std::clamp(window, kLeastWindow, kMostWindow);
}

std::optional<pb::GrantsResult::Grant> BackgroundWindow::AskLeader(JobContext& context) {
  pb::Operation share;
  share.mutable_share_throughput()->set_front_end(id_);
  share.mutable_share_throughput()->set_elapsed_ms(kAskMs);
  // No file system has the id 0, so background work counts as one of its own.
  pb::ShareThroughput::Demand* const demand = share.mutable_share_throughput()->add_demands();
  demand->set_clients(1);
  demand->set_floods(1);
  const absl::StatusOr<pb::OperationResult> answer = metadata::ExecuteOneWithin(
      kAskMs, context.signal, context.metadata, kFirstNamespaceGroup, std::move(share));
  asked_ms_ = context.clock.MonotonicMs();
  if (!answer.ok() || answer->grants().grants().empty()) return std::nullopt;
  return answer->grants().grants(0);
}

}  // namespace openefs::control
