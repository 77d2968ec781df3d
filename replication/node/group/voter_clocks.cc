#include "replication/node/group/voter_clocks.h"

#include "replication/raft/quorum.h"

namespace openefs::replication {
namespace {

constexpr int64_t kNsPerMs = 1'000'000;

// What is no time of this century is a fault, and not a clock that is wrong.
constexpr int64_t kMaxWallMs = 4'000'000'000'000;  // in the year 2096

// QuorumValue compares unsigned numbers, and 0 is less than every clock.
constexpr int64_t kBias = int64_t{1} << 62;
uint64_t Biased(int64_t distance) { return static_cast<uint64_t>(distance + kBias); }

}  // namespace

int64_t VoterClocks::DistanceOf(int64_t wall_ms) const {
  return wall_ms * kNsPerMs - clock_->BootNs();
}

void VoterClocks::Heard(NodeId voter, int64_t wall_ms) {
  if (wall_ms <= 0 || wall_ms > kMaxWallMs) return;
  const int64_t distance = DistanceOf(wall_ms);
  MutexLock lock(mu_);
  heard_[voter] = distance;
}

void VoterClocks::Told(int64_t time_ms) {
  if (time_ms <= 0 || time_ms > kMaxWallMs) return;
  const int64_t distance = DistanceOf(time_ms);
  MutexLock lock(mu_);
  last_ = distance;
}

void VoterClocks::Judge(GroupId group, const raft::Configuration& configuration) {
  const int64_t own = OwnDistance();
  MutexLock lock(mu_);
  const std::map<NodeId, int64_t>* const heard = &heard_;  // the lambda cannot see the lock
  const uint64_t reached = raft::QuorumValue(configuration, [&](NodeId voter) -> uint64_t {
    if (voter == self_) return Biased(own);
    const auto found = heard->find(voter);
    return found == heard->end() ? 0 : Biased(found->second);
  });
  if (reached == 0) return;  // what was judged before is still good
  last_ = judged_[group] = static_cast<int64_t>(reached) - kBias;
}

std::optional<int64_t> VoterClocks::TimeNs(GroupId group) const {
  const int64_t now_ns = clock_->BootNs();
  MutexLock lock(mu_);
  const auto judged = judged_.find(group);
  if (judged == judged_.end()) return std::nullopt;
  return now_ns + judged->second;
}

std::optional<int64_t> VoterClocks::OwnAheadMs() const {
  const int64_t own = OwnDistance();
  MutexLock lock(mu_);
  if (!last_.has_value()) return std::nullopt;
  return (own - *last_) / kNsPerMs;
}

std::optional<int64_t> VoterClocks::PeerAheadMs(NodeId peer) const {
  const int64_t own = OwnDistance();
  MutexLock lock(mu_);
  const auto heard = heard_.find(peer);
  if (heard == heard_.end()) return std::nullopt;
  return (heard->second - own) / kNsPerMs;
}

}  // namespace openefs::replication
