// A rate that requests of any size draw on. One may overdraw it; the next waits until that is paid.
#pragma once

#include <cstdint>
#include "proto/meter.pb.h"

namespace openefs::traffic {

// Times are a monotonic clock's nanoseconds. One thread at a time.
class TokenBucket {
 public:
  // Per second; 0: no limit, as at first.
  void SetRate(uint64_t rate, int64_t now_ns);
  double rate() const { return rate_; }
  // How long the next request has to wait.
  int64_t WaitNs(int64_t now_ns);
  // A negative amount gives back what was taken too much.
  void Take(double amount);
  // The time in which the rate gives `amount`; 0 without a limit.
  double SecondsOf(double amount) const { return rate_ == 0 ? 0 : amount / rate_; }
  // Since the last call. What is overdrawn counts when it is paid, so large requests make no peaks.
  pb::ShareThroughput::Use TakeUse(int64_t now_ns);

 private:
  void Refill(int64_t now_ns);

  double rate_ = 0;
  double tokens_ = 0;
  double untold_ = 0;
  int64_t refilled_ns_ = 0;
};

}  // namespace openefs::traffic
