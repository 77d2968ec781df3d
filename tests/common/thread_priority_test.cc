#include "common/thread_priority.h"

#include <sched.h>
#include <sys/resource.h>

#include <catch2/catch.hpp>
#include <thread>
#include <utility>

namespace openefs {
namespace {

// The policy and the nice value of a new thread that has called `change`.
std::pair<int, int> ScheduleAfter(void (*change)()) {
  std::pair<int, int> schedule;
  std::thread([&] {
    change();
    schedule = {::sched_getscheduler(0), ::getpriority(PRIO_PROCESS, 0)};
  }).join();
  return schedule;
}

}  // namespace

TEST_CASE("a prompt thread keeps its weight, and one in the background stays there") {
  const auto usual = ScheduleAfter([] {});
  CHECK(ScheduleAfter(RunPromptly) == usual);
  const std::pair background(SCHED_BATCH, std::min(usual.second + 7, PRIO_MAX - 1));
  CHECK(ScheduleAfter(RunInBackground) == background);
  CHECK(ScheduleAfter([] { RunInBackground(), RunPromptly(); }) == background);
  CHECK(ScheduleAfter([] {}) == usual);
}

}  // namespace openefs
