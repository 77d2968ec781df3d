#include "replication/node/group/voter_clocks.h"

#include <catch2/catch.hpp>

namespace openefs::replication {
namespace {

constexpr int64_t kHourMs = 3'600'000;
constexpr GroupId kGroup = 1;

raft::Configuration Voters(std::vector<NodeId> voters, std::vector<NodeId> outgoing = {}) {
  return raft::Normalized({std::move(voters), std::move(outgoing), {}});
}

struct Fixture {
  ManualClock host;
  VoterClocks clocks{1, &host};

  // How far the voters' time stands ahead of this host's; unset: it is not known.
  std::optional<int64_t> Ahead(const raft::Configuration& configuration) {
    clocks.Judge(kGroup, configuration);
    const auto time_ns = clocks.TimeNs(kGroup);
    if (!time_ns.has_value()) return std::nullopt;
    return *time_ns / 1'000'000 - host.WallMs();
  }
  void Hear(NodeId node, int64_t ahead_ms) { clocks.Heard(node, host.WallMs() + ahead_ms); }
};

TEST_CASE("one wrong clock does not move the voters' time, whoever has it") {
  Fixture f;
  f.Hear(2, 0);
  f.Hear(3, 0);
  CHECK(f.Ahead(Voters({1, 2, 3})) == 0);
  f.Hear(3, 2 * kHourMs);
  CHECK(f.Ahead(Voters({1, 2, 3})) == 0);
  f.Hear(3, -2 * kHourMs);
  CHECK(f.Ahead(Voters({1, 2, 3})) == 0);
  // This host's own: the others agree that it is two hours behind.
  f.Hear(2, 2 * kHourMs);
  f.Hear(3, 2 * kHourMs + 5);
  CHECK(f.Ahead(Voters({1, 2, 3})) == 2 * kHourMs);
}

TEST_CASE("before all were heard the time is what a majority has surely reached") {
  Fixture f;
  CHECK(f.Ahead(Voters({1})) == 0);
  CHECK(Fixture().Ahead(Voters({1, 2, 3})) == std::nullopt);
  f.Hear(2, 2 * kHourMs);
  CHECK(f.Ahead(Voters({1, 2, 3})) == 0);
  f.Hear(2, -2 * kHourMs);
  CHECK(f.Ahead(Voters({1, 2, 3})) == -2 * kHourMs);
  f.Hear(3, 1);
  CHECK(f.Ahead(Voters({1, 2, 3})) == 0);
  CHECK(f.Ahead(Voters({1, 2})) == -2 * kHourMs);          // the lower one of an even number
  CHECK(f.Ahead(Voters({1, 3}, {1, 2})) == -2 * kHourMs);  // both halves have reached it
}

TEST_CASE("what was heard of a voter ages with this host's clock") {
  Fixture f;
  f.Hear(2, kHourMs);
  f.Hear(3, kHourMs);
  REQUIRE(f.Ahead(Voters({1, 2, 3})) == kHourMs);
  f.host.AdvanceMs(10 * kHourMs);  // a quiet group: nobody is heard
  CHECK(*f.clocks.TimeNs(kGroup) / 1'000'000 == f.host.WallMs() + kHourMs);
  CHECK(f.Ahead(Voters({1, 2, 3})) == kHourMs);
  CHECK(f.clocks.OwnAheadMs() == -kHourMs);
  CHECK(f.clocks.PeerAheadMs(3) == kHourMs);
  CHECK(f.clocks.PeerAheadMs(4) == std::nullopt);
}

TEST_CASE("a follower hears from its leader how wrong its clock is") {
  Fixture f;
  CHECK(f.clocks.OwnAheadMs() == std::nullopt);
  f.clocks.Told(f.host.WallMs() - kHourMs);
  CHECK(f.clocks.OwnAheadMs() == kHourMs);
  f.clocks.Told(0);  // a leader of an earlier version, or one that does not know
  f.clocks.Told(INT64_MAX);
  CHECK(f.clocks.OwnAheadMs() == kHourMs);
  f.clocks.Heard(2, -1);
  f.clocks.Heard(3, INT64_MAX);
  CHECK(f.Ahead(Voters({1, 2, 3})) == std::nullopt);
}

}  // namespace
}  // namespace openefs::replication
