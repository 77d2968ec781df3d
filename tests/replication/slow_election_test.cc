// Elections among cores whose syncs take longer than the election timeout.
#include <catch2/catch.hpp>
#include <deque>
#include <utility>
#include <vector>

#include "replication/node/group/read_lease.h"
#include "replication/raft/raft.h"

namespace openefs::replication::raft {
namespace {

// Three voters, of which those run that have a sync time. Messages take one tick.
class SlowVoters {
 public:
  SlowVoters(const std::vector<int>& sync_ticks, RaftOptions options) {
    for (const int ticks : sync_ticks) {
      ++options.id;
      options.seed += 1'000;
      DurableState durable;
      durable.configuration.voters = {1, 2, 3};
      voters_.push_back({Raft(options, std::move(durable)), ticks, 0, {}});
    }
  }

  // Null: no leader has committed an entry within so many ticks.
  Raft* Elect(int ticks) {
    for (; ticks > 0; --ticks) {
      Tick();
      for (Voter& voter : voters_) {
        if (voter.core.leads() && voter.core.commit_index() > 0) return &voter.core;
      }
    }
    return nullptr;
  }

  void Tick() {
    for (pb::RaftMessage& message : std::exchange(network_, {})) {
      const size_t to = message.to() - 1;
      if (to < voters_.size()) voters_[to].core.Step(std::move(message));
    }
    for (Voter& voter : voters_) {
      voter.core.Tick();
      Send(voter.writes.emplace_back(voter.core.TakeReady()).messages);
      TickDisk(voter);
    }
  }

 private:
  struct Voter {
    Raft core;
    int sync_ticks = 0;
    int synced_ticks = 0;  // of the first write
    std::deque<Ready> writes;
  };

  void Send(const std::vector<pb::RaftMessage>& messages) {
    network_.insert(network_.end(), messages.begin(), messages.end());
  }

  void TickDisk(Voter& voter) {
    for (; !voter.writes.empty(); voter.writes.pop_front()) {
      const Ready& write = voter.writes.front();
      if (write.write_id != 0) {
        if (++voter.synced_ticks < voter.sync_ticks) return;
        voter.synced_ticks = 0;
        voter.core.OnPersisted(write.write_id);
      }
      Send(write.messages_after_write);
    }
  }

  std::deque<Voter> voters_;
  std::vector<pb::RaftMessage> network_;
};

TEST_CASE("slow election: a leader commits within a minute, after few terms") {
  using Ticks = std::vector<int>;  // of 50 ms
  const Ticks syncs =
      GENERATE(Ticks{20, 20, 20}, Ticks{20, 20}, Ticks{60, 60, 60}, Ticks{1, 40}, Ticks{1, 60, 60});
  for (uint64_t seed = 0; seed < 50; ++seed) {
    CAPTURE(syncs, seed);
    RaftOptions options;
    options.seed = seed;
    SlowVoters voters(syncs, options);
    const Raft* const leader = voters.Elect(1'200);
    REQUIRE(leader != nullptr);
    CHECK(leader->term() <= 6);
  }
}

TEST_CASE("slow election: a longer timeout gives no longer lease") {
  RaftOptions options;
  options.election_ticks = GENERATE(10, 100);
  options.lease = ReadLeaseFor(50);
  SlowVoters voters({1, 1, 1}, options);
  Raft* const leader = voters.Elect(1'200);
  REQUIRE(leader != nullptr);
  leader->OnTime(1'000'000);
  for (int i = 0; i < 5; ++i) voters.Tick();
  CHECK(leader->LeaseEndUs() == 1'399'000);
}

}  // namespace
}  // namespace openefs::replication::raft
