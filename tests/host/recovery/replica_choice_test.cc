#include "host/recovery/replica_choice.h"

#include <catch2/catch.hpp>

#include "replication/node/rebuild/quorum_recovery.h"

namespace openefs {
namespace {

using Nodes = std::vector<NodeId>;

// Of five voters, so that two survivors are no quorum. It knows all its entries to be committed.
ReplicaFacts Log(uint64_t last_term, uint64_t last_index) {
  return {.members = {.voters = {1, 2, 3, 4, 5}},
          .last_index = last_index,
          .last_term = last_term,
          .commit_index = last_index,
          .last_change_ms = 1'000};
}

ReplicaFacts Quarantined(ReplicaFacts replica) {
  replica.defect = "its disk was rolled back";
  replica.can_vote = false;
  return replica;
}

ReplicaFacts WithVoters(ReplicaFacts replica, Nodes voters, Nodes outgoing = {}) {
  replica.members = {.voters = std::move(voters), .voters_outgoing = std::move(outgoing)};
  return replica;
}

// Node 1's store, as its mirror had it.
ReplicaFacts FromMirror(uint64_t applied) {
  ReplicaFacts replica = WithVoters(Log(0, applied), {1});
  replica.can_vote = false;
  return replica;
}

ReplicaFacts Standby(uint64_t commit_index, uint64_t last_index) {
  ReplicaFacts replica = WithVoters(Log(4, last_index), {1});
  replica.commit_index = commit_index;
  replica.is_standby = true;
  return replica;
}

TEST_CASE("replica choice: within a term the longer log wins, and this node wins a tie") {
  CHECK(ChooseReplica(1, Log(3, 10), {{2, Log(3, 11)}}).better == 2);
  CHECK(ChooseReplica(1, Log(3, 10), {{2, Log(3, 9)}}).better == 0);
  const ReplicaChoice tie = ChooseReplica(2, Log(3, 10), {{1, Log(3, 10)}});
  CHECK(tie.better == 0);
  CHECK(tie.ahead.empty());
}

TEST_CASE("replica choice: a deposed leader's longer and later log loses to a later term") {
  ReplicaFacts deposed = Log(2, 15);
  deposed.commit_index = 10;
  deposed.last_change_ms = 9'000;
  const ReplicaChoice there = ChooseReplica(1, deposed, {{2, Log(3, 12)}});
  CHECK(there.better == 2);
  const ReplicaChoice here = ChooseReplica(2, Log(3, 12), {{1, deposed}});
  CHECK(here.better == 0);
  // A still later leader may have committed its tail, unless other entries are committed there.
  CHECK(there.better_may_lack_changes);
  CHECK(here.ahead == Nodes{1});
  CHECK(ChooseReplica(2, Log(3, 15), {{1, deposed}}).ahead.empty());
}

TEST_CASE("replica choice: entries count that are not applied or known to be committed") {
  ReplicaFacts only_logged = Log(3, 12);
  only_logged.commit_index = 0;
  only_logged.last_change_ms = 0;
  CHECK(ChooseReplica(1, Log(3, 10), {{2, only_logged}}).better == 2);
  CHECK(ChooseReplica(2, only_logged, {{1, Log(3, 10)}}).better == 0);
}

TEST_CASE("replica choice: it names the best replica, not the first that is better") {
  const ReplicaChoice choice = ChooseReplica(
      1, Log(3, 10), {{2, Log(3, 11)}, {3, Log(4, 11)}, {4, Quarantined(Log(5, 20))}});
  CHECK(choice.better == 3);
  CHECK(choice.ahead == Nodes{2, 3, 4});
}

TEST_CASE("replica choice: the later recovery wins over a history that went on") {
  const int64_t day_ms = 1'800'000'000'000;
  const ReplicaFacts first = Log(replication::FirstTermOfNewEpoch(7, day_ms, 1), 1'000'900);
  ReplicaFacts second = Log(replication::FirstTermOfNewEpoch(7, day_ms + 60'000, 2), 1'000'010);
  ReplicaFacts went_on = Log(9, 500);
  went_on.last_change_ms = 9'000;
  CHECK(ChooseReplica(1, first, {{3, went_on}}).better == 0);
  CHECK(ChooseReplica(3, went_on, {{1, first}}).better == 1);
  CHECK(ChooseReplica(1, first, {{2, second}}).better == 2);
  CHECK(ChooseReplica(2, second, {{1, first}}).better == 0);
}

TEST_CASE("replica choice: an intact replica wins, and what that gives up is named") {
  const ReplicaFacts restored = Quarantined(Log(5, 20));
  const ReplicaChoice here = ChooseReplica(1, Log(3, 10), {{2, restored}});
  CHECK(here.better == 0);
  CHECK(here.ahead == Nodes{2});
  const ReplicaChoice there = ChooseReplica(2, restored, {{1, Log(3, 10)}});
  CHECK(there.better == 1);
  CHECK(there.better_may_lack_changes);
  CHECK_FALSE(ChooseReplica(2, restored, {{1, Log(5, 20)}}).better_may_lack_changes);
}

TEST_CASE("replica choice: an empty replica replaces no quarantined one") {
  CHECK(ChooseReplica(1, Quarantined(Log(3, 10)), {{2, ReplicaFacts()}}).better == 0);
}

TEST_CASE("replica choice: a quarantined peer that tells only its time is compared by that") {
  ReplicaFacts peer = Quarantined(Log(0, 0));
  CHECK(ChooseReplica(1, Quarantined(Log(3, 10)), {{2, peer}}).better == 0);
  ++peer.last_change_ms;
  CHECK(ChooseReplica(1, Quarantined(Log(3, 10)), {{2, peer}}).better == 2);
}

TEST_CASE("replica choice: a store without its log is compared by its index") {
  ReplicaFacts logged = Quarantined(Log(3, 15));
  logged.commit_index = 10;
  const ReplicaFacts store = Quarantined(Log(0, 12));
  CHECK(ChooseReplica(2, store, {{1, logged}}).better == 1);
  const ReplicaChoice choice = ChooseReplica(1, logged, {{2, store}});
  CHECK(choice.better == 0);
  CHECK(choice.ahead == Nodes{2});
}

TEST_CASE("replica choice: a standby wins over a stale mirror, but not over a complete one") {
  const ReplicaChoice stale = ChooseReplica(1, FromMirror(100), {{2, Standby(101, 101)}});
  CHECK(stale.better == 2);
  CHECK_FALSE(stale.better_may_lack_changes);
  const ReplicaChoice complete = ChooseReplica(1, FromMirror(100), {{2, Standby(100, 103)}});
  CHECK(complete.better == 0);
  CHECK(complete.ahead == Nodes{2});
  CHECK(ChooseReplica(1, FromMirror(100), {{2, Standby(80, 90)}}).ahead.empty());
}

TEST_CASE("replica choice: only the sole voter may pass over a standby's uncommitted entries") {
  const ReplicaFacts observer = WithVoters(Log(4, 100), {1});
  CHECK(ChooseReplica(3, observer, {{2, Standby(100, 103)}}).better == 2);
  CHECK(ChooseReplica(2, Standby(100, 100), {{3, WithVoters(Log(4, 103), {1})}}).better == 3);
}

TEST_CASE("replica choice: a quorum is most of the voters that can vote") {
  const ReplicaFacts voter = WithVoters(Log(3, 10), {1, 2, 3});
  CHECK_FALSE(ChooseReplica(1, voter, {}).has_quorum);
  CHECK(ChooseReplica(1, voter, {{2, voter}}).has_quorum);
  CHECK_FALSE(ChooseReplica(1, voter, {{2, Quarantined(voter)}}).has_quorum);
  CHECK_FALSE(ChooseReplica(1, Quarantined(voter), {{2, voter}}).has_quorum);
  CHECK(ChooseReplica(1, Quarantined(voter), {{2, voter}, {3, voter}}).has_quorum);
  // Nodes 4 and 5 are observers.
  CHECK_FALSE(ChooseReplica(1, voter, {{4, voter}, {5, voter}}).has_quorum);
  CHECK_FALSE(ChooseReplica(4, voter, {{1, voter}}).has_quorum);
}

TEST_CASE("replica choice: a change of voters needs both majorities") {
  const ReplicaFacts joint = WithVoters(Log(3, 10), {1, 4, 5}, {1, 2, 3});
  CHECK_FALSE(ChooseReplica(1, joint, {{2, joint}}).has_quorum);
  CHECK_FALSE(ChooseReplica(1, joint, {{4, joint}}).has_quorum);
  CHECK(ChooseReplica(1, joint, {{2, joint}, {4, joint}}).has_quorum);
}

TEST_CASE("replica choice: a configuration that is out of date promises no quorum") {
  const ReplicaChoice choice =
      ChooseReplica(1, WithVoters(Log(3, 10), {1, 2, 3}), {{2, WithVoters(Log(3, 20), {2, 4, 5})}});
  CHECK_FALSE(choice.has_quorum);
  CHECK(choice.better == 2);
}

}  // namespace
}  // namespace openefs
