// What all connections of a server hold in memory together: records that are being received,
// requests under way, replies that are not sent. Any thread.
//
// Large records and large replies are reserved before they exist. Everything else is small, and is
// counted afterwards. Each of the three has `max_bytes`, so that none waits for another.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "common/metrics/metrics.h"
#include "common/shared_bytes.h"

namespace openefs::rpc {

class ByteBudget {
 public:
  explicit ByteBudget(size_t max_bytes)
      : max_(static_cast<int64_t>(max_bytes)),
        large_records_(max_bytes, [this](int64_t bytes) { gauge_.Add(bytes); }),
        large_replies_(max_bytes, [this](int64_t bytes) { gauge_.Add(bytes); }) {}

  SharedBytes& large_records() { return large_records_; }
  SharedBytes& large_replies() { return large_replies_; }

  void Change(int64_t bytes) {
    used_.fetch_add(bytes, std::memory_order_relaxed);
    gauge_.Add(bytes);
  }
  // Whether a connection must begin no further request. The last quarter is for connections that
  // have none under way.
  bool Spent(bool has_requests) const {
    const int64_t used = used_.load(std::memory_order_relaxed) - std::min(Parked(), 4 * max_);
    return used >= (has_requests ? max_ - max_ / 4 : max_);
  }

  // Of what is held: requests that wait for their turn. They have room of their own, as much again.
  // Beyond that a connection that crowds it (program.h) reads no more, beyond twice that no
  // connection that has such a request, and beyond four times they count as held.
  void ChangeParked(int64_t bytes) { parked_.fetch_add(bytes, std::memory_order_relaxed); }
  bool HasParkedEnough(bool by_crowd) const { return Parked() >= (by_crowd ? 1 : 2) * max_; }

  // Connections that wait because the budget is spent. Returns their new number.
  int64_t ChangeHeldUp(int64_t change) {
    return held_up_.fetch_add(change, std::memory_order_relaxed) + change;
  }

 private:
  int64_t Parked() const { return parked_.load(std::memory_order_relaxed); }

  const int64_t max_;
  std::atomic<int64_t> used_{0};
  metrics::Gauge& gauge_ = metrics::GetGauge(
      "openefs_rpc_held_bytes", "Memory for RPC requests and replies, with estimated replies");
  std::atomic<int64_t> parked_{0};
  std::atomic<int64_t> held_up_{0};
  SharedBytes large_records_;
  SharedBytes large_replies_;
};

}  // namespace openefs::rpc
