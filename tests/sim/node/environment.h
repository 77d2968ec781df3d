// What every part of a simulated cluster works with. One for each run.
#pragma once

#include <functional>
#include <map>

#include "tests/sim/checkers/checkers.h"
#include "tests/sim/kernel/counts.h"
#include "tests/sim/kernel/options.h"
#include "tests/sim/kernel/random.h"
#include "tests/sim/kernel/scheduler.h"
#include "tests/sim/kernel/violation.h"
#include "tests/sim/net/network.h"

namespace openefs::sim {

struct Environment {
  explicit Environment(const SimOptions& o)
      : options(o),
        random(static_cast<uint64_t>(o.seed)),
        network(&scheduler, &random, options, &counts) {
    for (int64_t i = 0; i < o.groups; ++i) {
      const GroupId group = kFirstNamespaceGroup + static_cast<GroupId>(i);
      checkers.try_emplace(group, group, options, &scheduler, &clocks, &counts);
    }
  }
  Environment(const Environment&) = delete;
  Environment& operator=(const Environment&) = delete;

  const SimOptions options;
  Counts counts;
  Scheduler scheduler;
  SimRandom random;
  FurthestAhead clocks;
  std::map<GroupId, Checkers> checkers;  // of every group
  Network network;
  bool faulty = false;  // the safety phase is on
  // What time it is, as front-ends hear from the metadata. Set by the cluster.
  std::function<uint64_t()> cluster_time_ms;

  // With migrations: where the file system is, as the system group would say.
  GroupId placed_group = kFirstNamespaceGroup;

  // The groups that begin with a file system.
  size_t namespaces() const { return options.migrations != 0 ? 1 : checkers.size(); }

  // Of read leases, so far.
  uint64_t ExpiredHolders() {
    uint64_t holders = 0;
    for (auto& [group, each] : checkers) holders += each.reference().expired_holders();
    return holders;
  }

  // One of them by chance.
  GroupId AnyGroup() {
    return kFirstNamespaceGroup + static_cast<GroupId>(random.Below(checkers.size()));
  }
};

}  // namespace openefs::sim
