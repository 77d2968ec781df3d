// What all connections of a server hold in memory together: records that are being received,
// requests under way, replies that are not sent. Any thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>

#include <algorithm>
#include "common/metrics/metrics.h"

namespace openefs::rpc {

class ByteBudget {
 public:
  explicit ByteBudget(size_t max_bytes) : max_(static_cast<int64_t>(max_bytes)) {}

  void Change(int64_t bytes) {
    used_.fetch_add(bytes, std::memory_order_relaxed);
    gauge_.Add(bytes);
  }
  // Nobody begins to receive anything more until somebody has finished. What is under way may still
  // grow, so this is where taking more stops, not a bound of what is used.
  bool Spent() const {
    return used_.load(std::memory_order_relaxed) - std::min(Parked(), 4 * max_) >= max_;
  }

  // Of what is held: requests that wait for their turn. They have room of their own, as much again.
  // Beyond that a connection that crowds it (program.h) reads no more, beyond twice that no
  // connection that has such a request, and beyond four times they count as held.
  void ChangeParked(int64_t bytes) { parked_.fetch_add(bytes, std::memory_order_relaxed); }
  bool HasParkedEnough(bool by_crowd) const { return Parked() >= (by_crowd ? 1 : 2) * max_; }

 private:
  int64_t Parked() const { return parked_.load(std::memory_order_relaxed); }

  const int64_t max_;
  std::atomic<int64_t> used_{0};
  metrics::Gauge& gauge_ = metrics::GetGauge(
      "openefs_rpc_held_bytes", "Memory for RPC requests and replies, with estimated replies");
  std::atomic<int64_t> parked_{0};
};

}  // namespace openefs::rpc
