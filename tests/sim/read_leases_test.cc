// Front-ends that cache under read leases: a fixed budget of seeds, and a bug for each rule of the
// protocol. A failing seed is run again with openefs-sim --cached --seeds 1 --from SEED.
#include <catch2/catch.hpp>
#include <string>

#include "common/fault_injection.h"
#include "common/log.h"
#include "tests/sim/cluster.h"

namespace openefs::sim {
namespace {

TEST_CASE("front-ends that cache keep the promises under faults", "[seeds]") {
  constexpr uint64_t kCachedSeeds = 100;
  SetLogLevel(LogLevel::kError);
  Counts counts;
  for (uint64_t seed = 1; seed <= kCachedSeeds; ++seed) {
    const SimOptions options = SimOptions::CachedFromSeed(seed);
    const RunResult result = RunSeed(options);
    INFO(options.ToString());
    REQUIRE(result.violation == "");
    counts.Add(result.counts);
  }
  WARN("seeds " << kCachedSeeds << "\n" << counts.ToString());
  for (const char* usual : {"cache hits", "reads served by a follower", "leases recalled"}) {
    INFO(usual);
    CHECK(counts[usual] >= kCachedSeeds);
  }
  for (const char* event :
       {"holders expired", "changes that outlasted a holder", "leases lost by a live front-end",
        "open files used after an unlink", "denials met", "restores", "migrations",
        "pauses of a front-end", "front-ends cut off", "crashes of a leader", "transfers done",
        "stores without a leaked open",
        "open files that another client's unlink kept from being reopened"}) {
    INFO(event);
    CHECK(counts[event] > 0);
  }
}

TEST_CASE("a seed with caches is the same run every time", "[seeds]") {
  SetLogLevel(LogLevel::kError);
  const SimOptions options = SimOptions::CachedFromSeed(GENERATE(1, 2, 3));
  CHECK(RunSeed(options).hash == RunSeed(options).hash);
}

// Nothing fails.
SimOptions WithReaders(uint64_t seed) {
  SimOptions options;
  options.seed = static_cast<int64_t>(seed);
  options.front_ends = options.clients = 3;
  options.slots = options.domains = options.leases = 1;
  options.readers = options.names = 2;
  options.reads = 100;
  options.think_us = 300'000;
  options.delay_us = 5'000;
  options.hasty = 0;
  options.client_timeout_ms = options.attempt_timeout_ms = 400;
  return options;
}

TEST_CASE("with production's times, a dead holder stalls writers for 3 s at most", "[seeds]") {
  SetLogLevel(LogLevel::kError);
  Counts counts;
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    SimOptions options = WithReaders(seed);
    options.safety_ms = 7'000;
    options.think_us = 1'500'000;
    options.longest_change_ms = 3'000;
    const RunResult result = RunSeed(options, [](Cluster& cluster) {
      cluster.env().scheduler.At(5 * kSecond, [&cluster] { cluster.RandomFrontEnd().Crash(); });
    });
    INFO(options.ToString());
    REQUIRE(result.violation == "");
    counts.Add(result.counts);
  }
  CHECK(counts["changes that outlasted a holder"] > 0);
}

// Leases come back soon after a recall.
SimOptions WithEagerReaders(uint64_t seed) {
  SimOptions options = WithReaders(seed);
  options.safety_ms = 3'000;
  options.read_lease_ms = 400;
  options.reads_before_lease = 1;
  options.first_backoff_ms = options.last_backoff_ms = 50;
  options.quiet_ms = 0;
  options.reader_opens = 400;
  return options;
}

void NoFaults(SimOptions&) {}

void ManyDenials(SimOptions& options) { options.denials = 900; }

void LaggingFollowers(SimOptions& options) {
  options.think_us = 50'000;
  options.reader_think_us = 10'000;
  options.apply_us = 30'000;
}

void CutOffHolders(SimOptions& options) {
  options.front_end_cuts = 100;
  options.client_timeout_ms = 2'000;
}

void LateCalls(SimOptions& options) {
  options.late_lease_calls = 300;
  options.think_us = 100'000;
}

void LateMisses(SimOptions& options) {
  options.late_misses = 100;
  options.names = 1;
  options.reader_think_us = 10'000;
}

void SlowExpiries(SimOptions& options) {
  options.late_lease_calls = 400;
  options.names = 1;
  options.safety_ms = 6'000;
  options.sync_us = 60'000;
}

void NewLeaders(SimOptions& options) {
  CutOffHolders(options);
  options.read_lease_ms = 1'000;
  options.transfers = 100;
}

void DeposedLeaders(SimOptions& options) {
  options.isolations = 30;
  options.readers = 10;  // some are still free to read when the leader wakes up
  options.reader_think_us = 600'000;
  options.names = 1;
  options.attempt_timeout_ms = 50;
  options.client_timeout_ms = 3'000;
  options.safety_ms = 5'000;
}

void Restores(SimOptions& options) { options.restores = 2; }

void Migrations(SimOptions& options) {
  options.migrations = 1;
  options.groups = 2;
}

// Readers open no file where the harm has to be a stale read.
enum class Harm { kStaleRead, kWrongOpen };

struct LeaseBug {
  const char* name;
  PlantedBug bug;
  Harm harm;
  void (*favour)(SimOptions&);
  uint64_t first_seed;  // for a rare bug, the seed that last found it
};

#define OPENEFS_LEASE_BUG(bug, harm, favour, first_seed) \
  LeaseBug { #bug, PlantedBug::bug, Harm::harm, favour, first_seed }
constexpr LeaseBug kLeaseBugs[] = {
    OPENEFS_LEASE_BUG(kDenialWithoutRecall, kStaleRead, ManyDenials, 1),
    OPENEFS_LEASE_BUG(kRenewWhileExpiring, kStaleRead, SlowExpiries, 1),
    OPENEFS_LEASE_BUG(kLeaseFromReply, kStaleRead, LateCalls, 1),
    OPENEFS_LEASE_BUG(kCacheOutlivesLease, kStaleRead, CutOffHolders, 1),
    OPENEFS_LEASE_BUG(kCacheLateReply, kStaleRead, LateMisses, 1),
    OPENEFS_LEASE_BUG(kCacheIgnoresCredentials, kStaleRead, NoFaults, 1),
    OPENEFS_LEASE_BUG(kFollowerBeforeGrant, kStaleRead, LaggingFollowers, 1),
    OPENEFS_LEASE_BUG(kFollowerReadsUnleased, kStaleRead, LaggingFollowers, 1),
    OPENEFS_LEASE_BUG(kChangeWithoutRecall, kStaleRead, NoFaults, 1),
    OPENEFS_LEASE_BUG(kRecallKeepsCache, kStaleRead, NoFaults, 1),
    OPENEFS_LEASE_BUG(kSuccessorExpiresAtOnce, kStaleRead, NewLeaders, 1),
    OPENEFS_LEASE_BUG(kRenewWithoutBarrier, kStaleRead, DeposedLeaders, 117),
    OPENEFS_LEASE_BUG(kRestoreWithoutRecall, kStaleRead, Restores, 1),
    OPENEFS_LEASE_BUG(kRestoreWithoutRecall, kWrongOpen, Migrations, 1),
};
#undef OPENEFS_LEASE_BUG

TEST_CASE("planted: a bug in each rule of read leases", "[seeds]") {
  constexpr uint64_t kMostSeeds = 300;
  SetLogLevel(LogLevel::kError);
  for (const LeaseBug& planted : kLeaseBugs) {
    SimOptions options;
    std::string violation;
    for (uint64_t i = 0; i < kMostSeeds && violation.empty(); ++i) {
      options = WithEagerReaders(planted.first_seed + i);
      if (planted.harm == Harm::kStaleRead) options.reader_opens = 0;
      planted.favour(options);
      options.planted_bug = static_cast<int64_t>(planted.bug);
      violation = RunSeed(options).violation;
    }
    INFO(planted.name << " " << options.ToString());
    CHECK(violation != "");
    if (planted.harm == Harm::kStaleRead) CHECK_THAT(violation, Catch::Contains("no order"));
    WARN(planted.name << ", seed " << options.seed << ": "
                      << violation.substr(0, violation.find('\n')));
    options.planted_bug = 0;  // the bug is the cause
    CHECK(RunSeed(options).violation == "");
  }
}

}  // namespace
}  // namespace openefs::sim
