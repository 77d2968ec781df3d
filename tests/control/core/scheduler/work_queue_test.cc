#include "control/core/scheduler/work_queue.h"

#include <atomic>
#include <catch2/catch.hpp>
#include <map>
#include <string>

#include "control/core/scheduler/queued_job.h"
#include "tests/control/support/fakes.h"

namespace openefs::control {
namespace {

struct ScriptedQueuedJob final : QueuedJob {
  using QueuedJob::Add;
  const char* name() const override { return "scripted"; }
  int64_t interval_ms() const override { return 1; }
  absl::Status Discover(JobContext&) override { return absl::OkStatus(); }

  FakeMetadata metadata{[](auto&&...) { return absl::OkStatus(); }};
  FakeBlobs blobs;
  ConnectDataNode connect;
  metrics::Counter items;
  JobContext context{metadata, blobs, connect, *SystemClock::Get(), std::make_shared<StopSignal>(),
                     nullptr,  items};
};

}  // namespace

TEST_CASE("work queue: a key that is added while it runs has one more run, afterwards") {
  WorkQueue queue({});
  queue.Add("a", "", 0);
  REQUIRE(queue.Take(0) == "a");
  if (GENERATE(false, true)) queue.Remove("a");
  queue.Add("a", "other lane", 0);
  queue.Add("a", "other lane", 5);
  CHECK_FALSE(queue.Take(9));
  queue.Finish("a", WorkQueue::kNever);
  REQUIRE(queue.Take(0) == "a");
  queue.Finish("a", WorkQueue::kNever);
  CHECK_FALSE(queue.contains("a"));
}

TEST_CASE("work queue: a failing key backs off until it succeeds, however often it is added") {
  WorkQueue queue({.backoff = {10, 30}});
  queue.Add("a", "", 0);
  for (const int64_t delay_ms : {10, 20, 30, 30}) {
    REQUIRE(queue.Take(100) == "a");
    queue.Fail("a", 0);
    queue.Add("a", "", 0);
    CHECK(queue.NextDueMs() == delay_ms);
    CHECK_FALSE(queue.Take(delay_ms - 1));
  }
  queue.Finish(queue.Take(100).value(), 0);
  queue.Fail(queue.Take(0).value(), 0);
  CHECK(queue.NextDueMs() == 10);
}

TEST_CASE("work queue: keys run oldest first, within both limits") {
  WorkQueue queue({.max_running = 3, .max_running_per_lane = 2});
  int64_t due_ms = 0;
  for (const std::string key : {"y3", "y2", "y1", "x1", "x2"})
    queue.Add(key, key.substr(0, 1), ++due_ms);
  for (const char* key : {"y3", "y2", "x1"}) REQUIRE(queue.Take(9) == key);
  CHECK_FALSE(queue.Take(9));
  queue.Finish("y3", 9);
  CHECK(queue.Take(9) == "y1");
}

TEST_CASE("work queue: a lane that hangs delays no other") {
  ScriptedQueuedJob job;
  job.context.concurrent = true;
  std::atomic<int> hanging = 0;
  const auto hang = [&](JobContext& own) {
    ++hanging;
    return StopSignal::Wait<absl::Status>(own.signal, [](auto) {});
  };
  for (int i = 0; i < 20; ++i) job.Add(std::to_string(i), hang, "hung store");
  job.Add("other", [steps = 0](JobContext& own) mutable {
    if (++steps == 50) own.signal->Stop();
    return Requeue::Now();
  });
  while (job.RunRound(job.context).ok()) {
  }
  job.Join();
  CHECK(hanging == 4);
}

TEST_CASE("work queue: each key runs in one partition") {
  std::multimap<int, uint32_t> runs;
  for (uint32_t index = 0; index < 3; ++index) {
    ScriptedQueuedJob job;
    job.context.partition = {index, 3};
    for (int key = 0; key < 90; ++key) {
      job.Add(std::to_string(key), [&, key](JobContext&) {
        runs.emplace(key, index);
        return Requeue::Now();
      });
    }
    const size_t before = runs.size();
    REQUIRE(job.RunRound(job.context).ok());
    CHECK(runs.size() > before + 15);
  }
  for (int key = 0; key < 90; ++key) CHECK(runs.count(key) == 1);
}

}  // namespace openefs::control
