// A cluster whose replicas are rebuilt, with some values proposed, one of which tests damage.
#pragma once

#include <catch2/catch.hpp>
#include <string>
#include <vector>

#include "replication/node/group/group.h"
#include "tests/replication/node_cluster.h"

namespace openefs::replication::testing {

inline constexpr char kVictim[] = "flip me";

class RebuildCluster : public NodeCluster {
 public:
  explicit RebuildCluster(size_t size = 3, size_t spares = 0) : NodeCluster(size, spares) {
    options.election_ticks = 20;
    options.rebuild_ask_ms = 10;
    StartAll();
    leader = WaitForLeader();
    follower = leader % static_cast<NodeId>(size) + 1;
    ProposeAll(5);
    proposed.emplace_back(kVictim);
    REQUIRE(Propose(leader, kVictim).ok());
    ProposeAll(20);
    for (const NodeId id : voters()) REQUIRE(WaitForValues(id, proposed));
  }

  void ProposeAll(int count) {
    for (int i = 0; i < count; ++i) {
      const std::string value = "value " + std::to_string(proposed.size());
      REQUIRE(ProposeSomewhere(value));
      proposed.push_back(value);
    }
  }
  // Whoever leads; an outcome that is not known may be there twice.
  bool ProposeSomewhere(const std::string& value) {
    return Eventually([&] {
      const NodeId to = WaitForLeader();
      return to != 0 && Propose(to, value).ok();
    });
  }

  // A voter again, in its `life`th life, as the leader knows for sure.
  bool WaitForVoter(NodeId id, uint64_t life) {
    return Eventually([&] {
      const NodeId to = WaitForLeader();
      if (to == 0) return false;
      const GroupStatus status = Running(to)->Status(kGroup);
      const auto lives = LivesIn(status.configuration);
      return status.configuration_committed && !status.configuration.joint() &&
             status.configuration.IsVoter(id) && lives.contains(id) && lives.at(id) == life;
    });
  }
  bool InStep() { return WaitUntilInStep(proposed); }
  std::string RebuildOf(NodeId id) { return node(id).Status(kGroup).rebuild; }

  NodeId leader = 0;
  NodeId follower = 0;
  std::vector<std::string> proposed;
};

}  // namespace openefs::replication::testing
