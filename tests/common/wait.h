// Bounded polling for a condition that another thread or process is about to make true.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <stdexcept>
#include <string>
#include <thread>

namespace openefs {

struct Polling {
  // The pause between attempts grows from 1 ms to this. With 0 the thread only yields, which suits
  // a test that provokes a race.
  int64_t max_pause_ms = 10;
  // This ends a hang and asserts no speed: a busy disk can stall an fsync for half a minute.
  int64_t timeout_ms = 120'000;
};
inline constexpr Polling kBusyPolling = {.max_pause_ms = 0};

// Returns whether `condition` came true in time. It is not evaluated again once it was true.
template <typename Condition>
bool Eventually(const Condition& condition, Polling polling = {}) {
  using std::chrono::milliseconds;
  const auto deadline = std::chrono::steady_clock::now() + milliseconds(polling.timeout_ms);
  for (int64_t attempt = 1; !condition(); ++attempt) {
    if (std::chrono::steady_clock::now() >= deadline) return false;
    if (polling.max_pause_ms == 0) std::this_thread::yield();
    std::this_thread::sleep_for(milliseconds(std::min(attempt, polling.max_pause_ms)));
  }
  return true;
}

// Like Eventually, but a timeout ends the test and names the caller's line. It throws because
// Catch2's assertions are not thread-safe.
template <typename Condition>
void Await(const Condition& condition, Polling polling = {}, const char* file = __builtin_FILE(),
           int line = __builtin_LINE()) {
  if (Eventually(condition, polling)) return;
  throw std::runtime_error(std::string(file) + ":" + std::to_string(line) + ": wait timed out");
}

}  // namespace openefs
