// Faults of a leader that do not go away by themselves. Clients must go on while they last.
#pragma once

namespace openefs::sim {

class Cluster;

enum class LastingFault {
  kStalledLog = 1,
  kStalledStore,
  kSlowDisk,
  kSlowEverywhere,
  kPartialPartition,  // the leader and one follower lose each other
  kDeafLeader,        // it sends to all and hears no replica
  kThrottledDisk,     // the leader's syncs take 400 ms
  kSlowElection,      // the leader restarts while all syncs take a second
  kPausedEverywhere,  // for longer than a lease
};

// Injects SimOptions::lasting_fault, checks liveness and that leadership does not flap, and ends
// the fault. Throws Violation.
void RunLastingFault(Cluster& cluster);

}  // namespace openefs::sim
