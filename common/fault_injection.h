// The hook through which the simulators inject a bug into production code, to prove that their
// checkers detect it. Only tests arm it: no flag, configuration key or RPC does.
#pragma once

namespace openefs {

enum class PlantedBug {
  kNone,

  // Raft.
  kAckBeforePersist,      // a follower acknowledges what its disk has not got
  kCommitOlderTerm,       // entries of older terms are committed by counting (paper figure 8)
  kVoteBeforePersist,     // a vote is sent before it is durable
  kBarrierWithoutQuorum,  // a leader trusts itself
  kCountOwnUnstableLog,   // the leader's own log counts before it is durable
  kVoteForStaleLog,       // the candidate's log is not compared
  // A configuration takes effect when it is committed, and by one majority instead of two.
  kConfigurationWhenCommitted,
  kOldAnswerConfirmsBarrier,  // any answer counts for all barriers, whichever number it echoes
  kAnswerAfterDeposition,     // barriers that wait when leadership goes are released
  kLeaseDuringTransfer,       // a lease is trusted while, and after, leadership is handed over
  kLeaseOnStalledClock,       // a lease is judged by ticks, which a pause does not count
  kVoteWithinLease,           // the promise behind a lease is forgotten with the term or a restart
  kInstallOldSnapshot,        // a snapshot's index is not compared with the commit index
  kOwnVolatileAlone,          // a new leader does not ask its voters what they hold in memory

  // The metadata service.
  kResultsApart,            // slot records are written apart from the effects they belong to
  kSnapshotWithoutResults,  // a snapshot is installed without slot records
  kReadWithoutBarrier,      // who believes to lead reads at once
  kDuplicateNotJoined,      // a copy of a request in flight is taken for another request
  kLeaderKnowsTheTime,      // entries carry what the clock of the leader's host says
  kStepsHeldByOne,          // OPEN and CLOSE are answered when the leader alone has them in memory
  kEarlyWithoutLease,       // who believes to lead answers a failed OPEN at once
  kEveryCloseIsHeld,        // a leader takes the CLOSEs of its predecessors for held

  // Read leases.
  kDenialWithoutRecall,      // a share reservation is made while its file is leased
  kRenewWhileExpiring,       // a lease is renewed after its expiry was proposed
  kLeaseFromReply,           // a lease is counted from the reply, not from the request
  kCacheOutlivesLease,       // the cache answers after the lease has run out
  kCacheLateReply,           // a result is cached although its lease changed during the call
  kCacheIgnoresCredentials,  // one user gets the cached result of another
  kFollowerBeforeGrant,      // a follower answers before it has applied the grant
  kFollowerReadsUnleased,    // a follower's answer counts although it read an unleased inode
  kChangeWithoutRecall,      // a change does not wait for the holders
  kRecallKeepsCache,         // a holder confirms a recall and keeps the results
  kSuccessorExpiresAtOnce,   // a new leader does not wait for its predecessor's renewals to end
  kRenewWithoutBarrier,      // a deposed leader renews leases
  kRestoreWithoutRecall,     // a restore or a migration does not wait for the holders
};

// Passed in options, like the clock, so that the Raft core and the state machine stay pure.
class FaultHook {
 public:
  constexpr FaultHook() = default;
  constexpr explicit FaultHook(PlantedBug bug) : bug_(bug) {}

  constexpr bool Injects(PlantedBug bug) const { return bug_ == bug; }

 private:
  PlantedBug bug_ = PlantedBug::kNone;
};

}  // namespace openefs
