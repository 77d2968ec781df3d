#include "metadata/service/store_scrubber.h"

#include <algorithm>
#include <string>
#include <utility>

#include "common/log.h"
#include "common/metrics/metrics.h"
#include "replication/raft/quorum.h"

namespace openefs::metadata {
namespace {

constexpr uint64_t kScrubBytesPerSecond = uint64_t{16} << 20;
constexpr int64_t kScrubIntervalMs = int64_t{24} * 3'600'000;
constexpr int64_t kScrubPollMs = 500;
constexpr int64_t kScrubRetryMs = 60'000;
// Two damaged voters must not withdraw together. Each waits this much longer than the one before,
// which is time enough to see that one's demotion.
constexpr int64_t kWithdrawalStaggerMs = 2'000;

bool GroupCanSpare(NodeId self, const replication::GroupStatus& group,
                   const replication::NodeState& node) {
  const replication::raft::Configuration& members = group.configuration;
  if (group.leader == 0 || members.joint() || !group.configuration_committed) return false;
  const size_t others = std::ranges::count_if(node.peers, [&](const auto& peer) {
    return peer.connected && !peer.unsound && members.IsVoter(peer.node);
  });
  return !members.IsVoter(self) || others >= replication::raft::QuorumOf(members.voters.size());
}

}  // namespace

void StoreScrubber::Add(GroupId group, ScrubbableKv* engine) {
  const MutexLock lock(mu_);
  replicas_.push_back({.group = group, .engine = engine});
}

ScrubbableKv* StoreScrubber::EngineOf(GroupId group) const {
  const MutexLock lock(mu_);
  return std::ranges::find(replicas_, group, &Replica::group)->engine;
}

std::string StoreScrubber::DamageOf(GroupId group) const {
  const MutexLock lock(mu_);
  return damage_.contains(group) ? damage_.at(group) : "";
}

void StoreScrubber::Start(replication::ReplicaNode* node, Heal heal) {
  node_ = node;
  heal_ = std::move(heal);
  worker_.Start("meta-scrub", kScrubPollMs, [this] {
    Replica* const replica = NextDue();
    if (replica == nullptr) return kScrubPollMs;
    return static_cast<int64_t>(Scrub(*replica) * 1'000 / kScrubBytesPerSecond) + 1;
  });
}

void StoreScrubber::Stop() { worker_.Stop(); }

// Damaged replicas come first, then the one that has been due for longest.
StoreScrubber::Replica* StoreScrubber::NextDue() {
  const int64_t now_ms = clock_->MonotonicMs();
  const MutexLock lock(mu_);
  Replica* next = nullptr;
  for (Replica& replica : replicas_) {
    if (replica.due_ms > now_ms) continue;
    if (replica.damaged) return &replica;
    if (next == nullptr || replica.due_ms < next->due_ms) next = &replica;
  }
  return next;
}

uint64_t StoreScrubber::Scrub(Replica& replica) {
  const absl::StatusOr<ScrubStep> step = replica.engine->Scrub();
  const int64_t now_ms = clock_->MonotonicMs();
  const metrics::Labels labels = {{"node", std::to_string(self_)},
                                  {"group", std::to_string(replica.group)}};
  const bool was_damaged = std::exchange(replica.damaged, absl::IsDataLoss(step.status()));
  if (replica.damaged != was_damaged) {
    const MutexLock lock(mu_);
    damage_[replica.group] = replica.damaged ? std::string(step.status().message()) : "";
  }
  metrics::GetGauge("openefs_metadata_store_damaged",
                    "1 while this replica's store is known to be damaged.", labels)
      .Set(replica.damaged ? 1 : 0);
  if (!step.ok()) {
    if (!was_damaged) {
      Log(LogLevel::kError, replica.damaged ? "metadata.store_damaged" : "metadata.scrub_failed",
          {{"node", self_}, {"group", replica.group}, {"error", step.status().ToString()}});
      replica.needed_ms = now_ms;
    }
    replica.due_ms = now_ms + (replica.damaged ? kScrubPollMs : kScrubRetryMs);
    if (replica.damaged) Repair(replica, step.status());
    return 0;
  }
  if (step->ends_pass) {
    replica.due_ms = now_ms + kScrubIntervalMs;
    metrics::GetGauge("openefs_metadata_last_scrub_timestamp_seconds",
                      "When this replica's store last passed a scrub, in Unix seconds.", labels)
        .Set(clock_->WallMs() / 1'000);
  }
  return step->bytes;
}

void StoreScrubber::Repair(Replica& replica, const absl::Status& damage) {
  const replication::GroupStatus group = node_->Status(replica.group);
  const int64_t now_ms = clock_->MonotonicMs();
  if (GroupCanSpare(self_, group, node_->State())) {
    const auto& voters = group.configuration.voters;
    const int64_t rank = std::ranges::find(voters, self_) - voters.begin();
    if (now_ms - replica.needed_ms < rank * kWithdrawalStaggerMs) return;
    return node_->Rebuild(replica.group, damage);
  }
  replica.needed_ms = now_ms;
  if (heal_ && group.is_leader) heal_(replica.group, *replica.engine, damage);
  // A new member would refuse the snapshots of this store.
  if (group.is_leader && now_ms >= replica.next_transfer_ms) {
    replica.next_transfer_ms = now_ms + kScrubRetryMs;
    node_->TransferLeadership(replica.group, 0, [](const absl::Status&) {});
  }
}

}  // namespace openefs::metadata
