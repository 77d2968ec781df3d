#include "common/periodic_worker.h"

#include <catch2/catch.hpp>
#include <future>
#include <memory>

namespace openefs {
namespace {

constexpr int64_t kLongerThanAnyTestMs = 86'400'000;

}  // namespace

TEST_CASE("a periodic worker repeats until it is finished, and then releases its function") {
  int iterations = 0;
  std::promise<void> alive;
  const std::future<void> released = alive.get_future();
  PeriodicWorker worker;
  worker.Start("test", 0, [&, alive = std::move(alive)] {
    return ++iterations < 3 ? 1 : PeriodicWorker::kFinished;
  });
  released.wait();
  CHECK(iterations == 3);
}

TEST_CASE("a periodic worker stops during a pause without another iteration") {
  CHECK_FALSE(PeriodicWorker().Stop());
  int iterations = 0;
  PeriodicWorker worker;
  worker.StartEvery("test", kLongerThanAnyTestMs, [&] { ++iterations; });
  CHECK(worker.Stop());
  CHECK_FALSE(worker.Stop());
  CHECK(iterations == 0);
}

TEST_CASE("a periodic worker loses no wake-up during a pause or an iteration") {
  const int64_t pause_ms =
      GENERATE(as<int64_t>(), kLongerThanAnyTestMs, PeriodicWorker::kUntilWoken);
  int iterations = 0;
  std::promise<void> second;
  PeriodicWorker worker;
  worker.StartEvery("test", pause_ms,
                    [&] { ++iterations == 1 ? worker.Wake() : second.set_value(); });
  worker.Wake();
  second.get_future().wait();
  worker.Stop();
  CHECK(iterations == 2);
}

TEST_CASE("stopping a periodic worker interrupts the waits of its iteration") {
  std::promise<void> began;
  bool interrupted = false;
  PeriodicWorker worker;
  worker.StartEvery("test", 0, [&] {
    began.set_value();
    interrupted = !worker.signal()->Sleep(kLongerThanAnyTestMs);
  });
  began.get_future().wait();
  worker.Stop();
  CHECK(interrupted);
}

}  // namespace openefs
