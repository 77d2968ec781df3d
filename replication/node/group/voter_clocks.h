// What time it is, although any host's clock may be wrong: the latest time that a majority of the
// voters' clocks have reached. With an odd number of voters that is their median. One clock that
// stands hours ahead moves it by nothing, and so does one that stands behind.
//
// A leader hears the others' clocks with the votes that made it one, and again with every answer to
// a heartbeat. What was heard ages with this node's monotonic clock, so a voter that is silent now
// still counts, and a quiet group needs no heartbeats. A voter whose clock was never heard counts
// as one that stands far behind.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "common/clock.h"
#include "common/ids.h"
#include "common/mutex.h"
#include "replication/raft/configuration.h"

namespace openefs::replication {

// Of all groups of a node. Any thread.
class VoterClocks {
 public:
  VoterClocks(NodeId self, const Clock* clock) : self_(self), clock_(clock) {}

  // This node's own wall clock, as others are told.
  int64_t OwnMs() const { return clock_->WallMs(); }

  // What the wall clock of another showed when it answered.
  void Heard(NodeId voter, int64_t wall_ms);
  // What the clocks come to, as the leader of some group says.
  void Told(int64_t time_ms);

  // By the leader of `group`: when its term begins, and with every tick.
  void Judge(GroupId group, const raft::Configuration& configuration);

  // Unset: the clocks of too few voters were ever heard, or Judge was never called.
  std::optional<int64_t> TimeNs(GroupId group) const;

  // How far this node's clock stands from what the voters' clocks come to; positive: ahead.
  std::optional<int64_t> OwnAheadMs() const;
  // How far the clock of another stands ahead of this node's; unset: it was never heard.
  std::optional<int64_t> PeerAheadMs(NodeId peer) const;

 private:
  // Wall clocks are kept as their distance from this node's clock since it booted.
  int64_t DistanceOf(int64_t wall_ms) const;
  int64_t OwnDistance() const { return clock_->WallNs() - clock_->BootNs(); }

  const NodeId self_;
  const Clock* const clock_;

  mutable Mutex mu_;
  std::map<NodeId, int64_t> heard_ ABSL_GUARDED_BY(mu_);
  std::map<GroupId, int64_t> judged_ ABSL_GUARDED_BY(mu_);
  std::optional<int64_t> last_ ABSL_GUARDED_BY(mu_);  // judged here, or told by a leader
};

}  // namespace openefs::replication
