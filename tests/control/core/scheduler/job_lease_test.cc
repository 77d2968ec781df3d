#include "control/core/scheduler/job_lease.h"

#include <catch2/catch.hpp>
#include <map>

#include "absl/strings/str_cat.h"
#include "control/core/scheduler/job_runner.h"
#include "tests/common/wait.h"
#include "tests/control/support/fakes.h"
#include "tests/control/support/system_group.h"

namespace openefs::control {
namespace {

// Processes that ask the real system group for one job, in the order of their names.
struct LeaseContenders {
  void Start(const std::string& name, bool partitioned = true) {
    leases.try_emplace(name, JobLease::Options{"job", name, 20'000, partitioned}, &system,
                       std::make_shared<StopSignal>());
  }

  // Who has which partition at the end.
  std::string RunSeconds(int seconds, bool needs_workers) {
    std::string partitions;
    for (int i = 0; i < seconds; ++i) {
      system.AdvanceMs(1'000);
      now_ms += 1'000;
      partitions.clear();
      for (auto& [name, lease] : leases) {
        const std::optional<JobPartition> held = lease.Hold(now_ms, needs_workers).value();
        if (held) absl::StrAppend(&partitions, name, held->index, "/", held->count, " ");
      }
    }
    return partitions;
  }

  SystemGroup system;
  std::map<std::string, JobLease> leases;
  int64_t now_ms = 0;
};

TEST_CASE("job lease: live processes share a job while its leader needs workers") {
  LeaseContenders all;
  for (const char* name : {"a", "b", "c"}) all.Start(name);
  CHECK(all.RunSeconds(2, false) == "a0/1 ");
  CHECK(all.RunSeconds(4, true) == "a0/3 b1/3 c2/3 ");
  SECTION("a worker dies, and another comes") {
    all.leases.erase("b");
    CHECK(all.RunSeconds(13, true) == "a0/2 c1/2 ");
    all.Start("d");
    CHECK(all.RunSeconds(4, true) == "a0/3 c2/3 d1/3 ");
  }
  SECTION("the leader dies") {
    all.leases.erase("a");
    CHECK(all.RunSeconds(26, true) == "b0/2 c1/2 ");
  }
  SECTION("the work ends") { CHECK(all.RunSeconds(13, false) == "a0/1 "); }
}

TEST_CASE("job lease: a process of an older release works alone or not at all") {
  const bool leader_is_old = GENERATE(true, false);
  LeaseContenders all;
  all.Start("a", !leader_is_old);
  all.Start("b", leader_is_old);
  all.Start("c");
  CHECK(all.RunSeconds(6, true) == (leader_is_old ? "a0/1 " : "a0/2 c1/2 "));
}

TEST_CASE("job lease: an idle partitioned job sends no more requests than another") {
  const auto requests = [](bool partitioned) {
    LeaseContenders all;
    for (const char* name : {"a", "b"}) all.Start(name, partitioned);
    all.RunSeconds(30, false);
    return all.system.calls();
  };
  CHECK(requests(true) == requests(false));
}

TEST_CASE("job lease: processes beyond the last slot stand by") {
  LeaseContenders all;
  for (int i = 10; i < 44; ++i) all.Start(absl::StrCat("p", i, ":"));
  CHECK_THAT(all.RunSeconds(5, true),
             Catch::StartsWith("p10:0/32 ") && Catch::EndsWith("p41:31/32 "));
}

TEST_CASE("job lease: two runners give their rounds different partitions") {
  struct Backlog final : Job {
    explicit Backlog(std::atomic<int>* seen) : seen(seen) {}
    const char* name() const override { return "backlog"; }
    int64_t interval_ms() const override { return 1; }
    bool is_partitioned() const override { return true; }
    bool NeedsWorkers() const override { return true; }
    absl::StatusOr<RoundEnd> RunRound(JobContext& context) override {
      if (context.partition.count == 2) *seen |= 1 << context.partition.index;
      return RoundEnd::kDone;
    }
    std::atomic<int>* const seen;
  };
  SystemGroup system;
  FakeBlobs blobs;
  std::atomic<int> seen = 0;
  std::vector<std::unique_ptr<JobRunner>> runners;
  for (const char* holder : {"a", "b"}) {
    std::vector<std::unique_ptr<Job>> jobs;
    jobs.push_back(std::make_unique<Backlog>(&seen));
    runners.push_back(std::make_unique<JobRunner>(
        std::move(jobs), &system, &blobs, nullptr, [] { return Cluster({}); }, holder,
        SystemClock::Get(), JobRunnerOptions{.lease_ms = 80}));
  }
  CHECK(Eventually([&] { return seen == 0b11; }));
}

}  // namespace
}  // namespace openefs::control
