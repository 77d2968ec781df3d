// Time as a parameter: production code takes a Clock, tests own one.
#pragma once

#include <time.h>

#include <chrono>
#include <cstdint>

namespace openefs {

class Clock {
 public:
  virtual ~Clock() = default;
  // Never goes back; for timeouts and leases. Any thread.
  virtual int64_t MonotonicNs() const = 0;
  // The same, but goes on while the machine is suspended: for what others count on. Any thread.
  virtual int64_t BootNs() const { return MonotonicNs(); }
  // Stands still while this process is paused: for judging the silence of others, never for a lease
  // that this process holds. Not comparable with the readings above. Any thread.
  virtual int64_t AwakeNs() const { return MonotonicNs(); }
  // How long this process was paused within its last `window_ms` awake. A timeout of that length
  // that is stored as a date ends so much later. Any thread.
  virtual int64_t PausedMs(int64_t /*window_ms*/) const { return 0; }
  // Unix time; may jump. Any thread.
  virtual int64_t WallNs() const = 0;

  int64_t MonotonicMs() const { return MonotonicNs() / 1'000'000; }
  int64_t AwakeMs() const { return AwakeNs() / 1'000'000; }
  int64_t WallMs() const { return WallNs() / 1'000'000; }
};

class SystemClock final : public Clock {
 public:
  int64_t MonotonicNs() const override {
    return Since(std::chrono::steady_clock::now().time_since_epoch());
  }
  int64_t BootNs() const override {
    timespec now;
    clock_gettime(CLOCK_BOOTTIME, &now);  // cannot fail on any Linux that this is built for
    return int64_t{now.tv_sec} * 1'000'000'000 + now.tv_nsec;
  }
  int64_t WallNs() const override {
    return Since(std::chrono::system_clock::now().time_since_epoch());
  }
  int64_t AwakeNs() const override;
  int64_t PausedMs(int64_t window_ms) const override;
  static const SystemClock* Get();

 private:
  template <typename Duration>
  static int64_t Since(Duration d) {
    return std::chrono::duration_cast<std::chrono::nanoseconds>(d).count();
  }
};

// The system's clock with another date.
class ShiftedClock final : public Clock {
 public:
  explicit ShiftedClock(std::chrono::nanoseconds ahead) : ahead_ns_(ahead.count()) {}

  int64_t MonotonicNs() const override { return SystemClock::Get()->MonotonicNs(); }
  int64_t BootNs() const override { return SystemClock::Get()->BootNs(); }
  int64_t AwakeNs() const override { return SystemClock::Get()->AwakeNs(); }
  int64_t PausedMs(int64_t window_ms) const override {
    return SystemClock::Get()->PausedMs(window_ms);
  }
  int64_t WallNs() const override { return SystemClock::Get()->WallNs() + ahead_ns_; }

 private:
  const int64_t ahead_ns_;
};

// A clock that moves only when told to.
class ManualClock final : public Clock {
 public:
  int64_t MonotonicNs() const override { return now_ns_; }
  int64_t WallNs() const override { return wall_offset_ns_ + now_ns_; }
  void AdvanceMs(int64_t ms) { now_ns_ += ms * 1'000'000; }

 private:
  int64_t now_ns_ = 0;
  int64_t wall_offset_ns_ = 1'700'000'000'000'000'000;
};

}  // namespace openefs
