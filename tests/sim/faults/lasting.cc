#include "tests/sim/lasting.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "tests/sim/cluster.h"

namespace openefs::sim {
namespace {

constexpr int64_t kLongestClientWait = 10 * kSecond;
constexpr int64_t kLastingFaultStep = 100 * kMs;
constexpr int64_t kLongestSlowElection = 30 * kSecond;
constexpr int64_t kLongerThanLease = 95 * kSecond;

void ElectOnSlowDisks(Cluster& cluster, SimNode& leader) {
  Environment& env = cluster.env();
  for (const auto& node : cluster.nodes()) node->sickness.extra_ns = kSecond;
  leader.Crash();
  leader.Start();
  // A candidate of a later term that still syncs its vote will depose even a leader that commits.
  const auto is_decided = [&cluster](const auto& group) {
    const SimNode* const node = cluster.Leader(group.first);
    if (node == nullptr) return false;
    const replication::raft::Raft& core = node->process()->core(group.first);
    const auto is_ahead = [&](const auto& other) {
      return other->up() && other->process()->core(group.first).term() > core.term();
    };
    return core.commit_index() >= core.term_start() &&
           std::ranges::none_of(cluster.nodes(), is_ahead);
  };
  const int64_t end_ns = env.scheduler.now_ns() + kLongestSlowElection;
  while (!std::ranges::all_of(env.checkers, is_decided)) {
    if (env.scheduler.now_ns() > end_ns) throw Violation("liveness: slow disks elect no leader");
    env.scheduler.RunUntil(env.scheduler.now_ns() + kLastingFaultStep);
  }
}

bool DeposesLeader(LastingFault fault) {
  return fault == LastingFault::kStalledLog || fault == LastingFault::kStalledStore ||
         fault == LastingFault::kSlowDisk || fault == LastingFault::kThrottledDisk ||
         fault == LastingFault::kDeafLeader;
}

void InjectLasting(Cluster& cluster, LastingFault fault, SimNode& leader) {
  Environment& env = cluster.env();
  const NodeId follower = leader.id() % static_cast<NodeId>(env.options.nodes) + 1;
  leader.sickness.since_ms = leader.clock.MonotonicMs();
  switch (fault) {
    case LastingFault::kStalledLog:
      leader.sickness.log_stalled = true;
      return;
    case LastingFault::kStalledStore:
      leader.sickness.store_stalled = true;
      return;
    case LastingFault::kSlowDisk:
      leader.sickness.extra_ns = env.random.Between(kSecond, 5 * kSecond);
      return;
    case LastingFault::kSlowEverywhere:
      for (const auto& node : cluster.nodes())
        node->sickness.extra_ns = env.random.Between(400 * kMs, kSecond);
      return;
    case LastingFault::kPartialPartition:
      env.network.Cut(leader.id(), follower);
      return env.network.Cut(follower, leader.id());
    case LastingFault::kDeafLeader:
      for (const auto& node : cluster.nodes()) env.network.Cut(node->id(), leader.id());
      return;
    case LastingFault::kThrottledDisk:
      leader.sickness.extra_ns = 400 * kMs;
      return;
    case LastingFault::kSlowElection:
      return ElectOnSlowDisks(cluster, leader);
    case LastingFault::kPausedEverywhere:
      for (const auto& node : cluster.nodes()) node->PauseFor(kLongerThanLease);
      env.scheduler.RunUntil(env.scheduler.now_ns() + kLongerThanLease);
      return;
  }
  throw Violation("there is no such lasting_fault");
}

// Notes when each worker last made progress.
class ProgressWatch {
 public:
  explicit ProgressWatch(Cluster& cluster)
      : cluster_(cluster), seen_(cluster.workers().size(), {0, cluster.env().scheduler.now_ns()}) {}

  void RunFor(int64_t duration_ns) {
    Scheduler& scheduler = cluster_.env().scheduler;
    for (; duration_ns > 0; duration_ns -= kLastingFaultStep) {
      scheduler.RunUntil(scheduler.now_ns() + kLastingFaultStep);
      for (size_t i = 0; i < seen_.size(); ++i) {
        const uint32_t sequence_id = cluster_.workers()[i]->sequence_id();
        if (sequence_id != seen_[i].first || cluster_.workers()[i]->thinks()) {
          seen_[i] = {sequence_id, scheduler.now_ns()};
        }
        longest_ns_ = std::max(longest_ns_, scheduler.now_ns() - seen_[i].second);
      }
    }
  }
  int64_t longest_ns() const { return longest_ns_; }

 private:
  Cluster& cluster_;
  std::vector<std::pair<uint32_t, int64_t>> seen_;
  int64_t longest_ns_ = 0;
};

}  // namespace

void RunLastingFault(Cluster& cluster) {
  Environment& env = cluster.env();
  const auto fault = static_cast<LastingFault>(env.options.lasting_fault);
  SimNode* const victim = cluster.Leader();
  if (victim == nullptr) throw Violation("liveness: a healthy cluster has no leader");
  InjectLasting(cluster, fault, *victim);
  uint64_t elected = env.counts["leaders elected"];
  ProgressWatch watch(cluster);
  watch.RunFor(kLongestClientWait);
  if (env.counts["clients taken for silent"] != 0) throw Violation("a live client's lease expired");
  if (DeposesLeader(fault)) {
    if (victim->leads_any()) throw Violation("liveness: the sick node still leads");
    elected = env.counts["leaders elected"];
    // As a leader balancer that knows nothing of the fault.
    const GroupId group = env.AnyGroup();
    SimNode* const leader = cluster.Leader(group);
    if (leader != nullptr) leader->TransferLeadership(group, victim->id(), [](const auto&) {});
  }
  watch.RunFor(kLongestClientWait / 2);
  if (env.counts["leaders elected"] != elected) throw Violation("leadership flaps");
  // Where all disks are slow, so are clients.
  const bool all_slow =
      fault == LastingFault::kSlowEverywhere || fault == LastingFault::kSlowElection;
  if (!all_slow && watch.longest_ns() > kLongestClientWait) {
    throw Violation(absl::StrCat("liveness: a client waited ", watch.longest_ns() / kMs, " ms"));
  }
  for (const auto& node : cluster.nodes()) {
    node->sickness = {};
    env.network.Heal(node->id(), victim->id());
    env.network.Heal(victim->id(), node->id());
  }
  env.counts.Add("lasting faults survived");
}

}  // namespace openefs::sim
