// The front-end's scheduler before one first-come, first-served device, in virtual time.
#include "server/traffic/scheduler.h"

#include <algorithm>
#include <catch2/catch.hpp>
#include <deque>
#include <functional>
#include <map>
#include <vector>

#include "common/random.h"

namespace openefs::traffic::device_model {
namespace {

constexpr uint64_t kLarge = 1 << 20;
constexpr uint64_t kDepth = 4 * kLarge;
constexpr int64_t kMillisecond = 1'000'000;
constexpr int64_t kNsPerByte = 4;
constexpr int64_t kRunNs = 10'000 * kMillisecond;

struct Load {
  Requester requester = {1, 1};
  int in_flight = 16;
  uint64_t bytes = kLarge;
  int64_t mean_pause_ns = 0;
  bool hangs = false;  // its calls never end
  Resource resource = {};

  int started = 0;
  double share = 0;  // of the device's time
  std::vector<int64_t> latencies_ns = {};

  int64_t Percentile(size_t percent) {
    std::sort(latencies_ns.begin(), latencies_ns.end());
    return latencies_ns.at((latencies_ns.size() - 1) * percent / 100);
  }
};

class Device {
 public:
  explicit Device(uint64_t depth = kDepth) : scheduler_({.io_bytes = depth}) {}

  Load& Add(const Load& added) {
    Load& load = loads_.emplace_back(added);
    for (int i = 0; i < load.in_flight; ++i) {
      SendLater(load,
                calls_.emplace_back(Scheduler::Call{load.resource, load.requester, load.bytes}));
    }
    return load;
  }

  void Run() {
    for (int64_t at_ns = 0; at_ns <= kRunNs; at_ns += 100 * kMillisecond) {
      events_.emplace(at_ns, [this] { scheduler_.Tick(now_ns_); });
    }
    while (now_ns_ < kRunNs) {
      const auto event = events_.extract(events_.begin());
      now_ns_ = event.key();
      event.mapped()();
    }
  }

  int64_t distance_ns = 2 * kMillisecond;  // adds latency and takes no capacity
  int64_t ns_per_byte = kNsPerByte;
  uint64_t peak_bytes = 0;

 private:
  void SendLater(Load& load, Scheduler::Call& call) {
    const auto pause_ns = static_cast<int64_t>(random_.Next64() % (2 * load.mean_pause_ns + 1));
    events_.emplace(now_ns_ + pause_ns, [this, &load, &call] {
      const auto go = [this, &load, &call, came_ns = now_ns_] { Serve(load, call, came_ns); };
      if (call.bytes < kLargeIoBytes || scheduler_.TryEnter(&call, now_ns_)) return go();
      scheduler_.Wait(&call, go, now_ns_);
    });
  }

  void Serve(Load& load, Scheduler::Call& call, int64_t came_ns) {
    ++load.started;
    if (load.hangs) return;
    bytes_ += call.bytes;
    peak_bytes = std::max(peak_bytes, bytes_);
    const int64_t busy_ns = static_cast<int64_t>(call.bytes + kItemCostBytes) * ns_per_byte;
    free_ns_ = std::max(free_ns_, now_ns_) + busy_ns;
    events_.emplace(free_ns_ + distance_ns, [this, &load, &call, came_ns, busy_ns] {
      bytes_ -= call.bytes;
      load.share += static_cast<double>(busy_ns) / kRunNs;
      load.latencies_ns.push_back(now_ns_ - came_ns);
      if (call.bytes >= kLargeIoBytes) scheduler_.Leave(&call, true, now_ns_);
      SendLater(load, call);
    });
  }

  Scheduler scheduler_;
  SeededRandom random_{1};
  int64_t now_ns_ = 0;
  int64_t free_ns_ = 0;
  uint64_t bytes_ = 0;
  std::deque<Load> loads_;
  std::deque<Scheduler::Call> calls_;
  std::multimap<int64_t, std::function<void()>> events_;
};

TEST_CASE("scheduler: a lone client fills the device and never exceeds the depth") {
  Device device;
  device.distance_ns = GENERATE(0, 2, 10) * kMillisecond;
  device.ns_per_byte = GENERATE(1, 10) * kNsPerByte;
  const Load& copy = device.Add({.in_flight = 64});
  device.Run();
  CHECK(copy.share > 0.95);
  CHECK(device.peak_bytes == kDepth);
}

TEST_CASE("scheduler: a copy of any depth keeps its rate and delays light clients by the gate's") {
  const uint64_t depth = GENERATE(2, 8) * kLarge;
  const auto measure = [depth](int in_flight) {
    Device device(depth);
    const Load& copy = device.Add({.in_flight = in_flight});
    Load& light = device.Add({{1, 2}, 20, 4'096, 100 * kMillisecond});
    device.Run();
    if (in_flight > 0) CHECK(copy.share > 0.95);
    return light.Percentile(99);
  };
  const int64_t alone_ns = measure(0);
  const int64_t shallow_ns = measure(8);
  CHECK(shallow_ns - alone_ns <= static_cast<int64_t>(depth) * kNsPerByte);
  CHECK(measure(64) <= shallow_ns * 11 / 10);
}

TEST_CASE("scheduler: two backlogged clients get equal shares whatever their requests' sizes") {
  Device device;
  const Load& large = device.Add({.in_flight = 64});
  const Load& small = device.Add({{1, 2}, 32, kLargeIoBytes});
  device.Run();
  CHECK(large.share == Approx(0.5).margin(0.02));
  CHECK(small.share == Approx(0.5).margin(0.02));
}

TEST_CASE("scheduler: a file system's share does not grow with its clients or access points") {
  Device device;
  const Load& lone = device.Add({});
  const Load& guaranteed = device.Add({{2, 1, TrafficClass::kClient, {.access_point = true}}});
  for (uint64_t client = 2; client < 10; ++client) device.Add({{2, client}});
  device.Run();
  CHECK(lone.share == Approx(0.5).margin(0.02));
  CHECK(guaranteed.share == Approx(0.25).margin(0.02));
}

TEST_CASE("scheduler: a file system below its guarantee gets most and starves nobody") {
  Device device;
  const Load& other = device.Add({});
  const Load& guaranteed = device.Add({{2, 1, TrafficClass::kClient, {.file_system = true}}});
  device.Run();
  CHECK(guaranteed.share == Approx(8.0 / 9).margin(0.02));
  CHECK(other.share == Approx(1.0 / 9).margin(0.02));
}

TEST_CASE("scheduler: calls that hang do not block another file system") {
  Device device;
  Load hanging = {.requester = {2, 1}, .in_flight = 1'000, .hangs = true};
  Load healthy;
  int64_t longest_ns = 100 * kMillisecond;
  SECTION("in another pool") { hanging.resource.pool.zone = "az-a"; }
  SECTION("with one call at a time in the same pool") {
    healthy.in_flight = 1;
    device.distance_ns = 0;
  }
  SECTION("with a backlog in the same pool") { longest_ns += 2 * Scheduler::kOverdueNs; }
  const Load& stuck = device.Add(hanging);
  Load& copy = device.Add(healthy);
  device.Run();
  CHECK(copy.share > 0.95);
  CHECK(copy.Percentile(100) < longest_ns);
  CHECK(stuck.started == 1'000);  // so that their own timeouts run
}

TEST_CASE("scheduler: the depth holds again once a stalled file system is served") {
  Scheduler scheduler({.io_bytes = 1});
  std::vector<Scheduler::Call> calls(4);
  REQUIRE(scheduler.TryEnter(&calls.at(0), 0));
  scheduler.Tick(Scheduler::kOverdueNs - 1);
  REQUIRE_FALSE(scheduler.TryEnter(&calls.at(1), Scheduler::kOverdueNs - 1));
  const int64_t now_ns = Scheduler::kOverdueNs;
  scheduler.Tick(now_ns);
  REQUIRE(scheduler.TryEnter(&calls.at(1), now_ns));
  const bool served = GENERATE(false, true);
  scheduler.Leave(&calls.at(0), served, now_ns);
  REQUIRE(scheduler.TryEnter(&calls.at(2), now_ns));
  CHECK(scheduler.TryEnter(&calls.at(3), now_ns) == !served);
}

TEST_CASE("scheduler: writes that have queued leave a deep gate four at a time") {
  Scheduler scheduler({.io_bytes = 8 * kLarge});
  std::deque<Scheduler::Call> calls(24, {{.writes = true}, {1, 1}, kLarge});
  int released = 0;
  for (Scheduler::Call& call : calls) {
    const auto go = [&released] { ++released; };
    if (!scheduler.TryEnter(&call, 0)) scheduler.Wait(&call, go, 0);
  }
  std::vector<int> batches;
  for (Scheduler::Call& call : calls) {
    scheduler.Leave(&call, true, 0);
    if (released > 0) batches.push_back(std::exchange(released, 0));
  }
  CHECK(batches == std::vector{4, 4, 4, 4});
}

}  // namespace
}  // namespace openefs::traffic::device_model
