#include "common/pacer.h"

#include <algorithm>
#include <cmath>

namespace openefs {
namespace {

constexpr double kNsPerSecond = 1e9;
// What is not used is kept for this long: it makes up for late timers and slow requests.
constexpr double kSavedSeconds = 0.2;
// Shorter sleeps cost more in wake-ups than they even out.
constexpr int64_t kShortestSleepMs = 20;

}  // namespace

void Pacer::Refill(int64_t now_ns) {
  if (now_ns <= refilled_ns_) return;
  const double earned = rate_ * static_cast<double>(now_ns - refilled_ns_) / kNsPerSecond;
  tokens_ = std::min(tokens_ + earned, rate_ * kSavedSeconds);
  refilled_ns_ = now_ns;
}

void Pacer::SetRate(uint64_t rate, int64_t now_ns) {
  Refill(now_ns);
  rate_ = static_cast<double>(rate);
  if (rate == 0) tokens_ = 0;
}

int64_t Pacer::WaitNs(int64_t now_ns) {
  if (rate_ == 0) return 0;
  Refill(now_ns);
  return tokens_ >= 0 ? 0 : static_cast<int64_t>(std::ceil(SecondsOf(-tokens_) * kNsPerSecond));
}

void Pacer::Take(double amount) {
  untold_ += amount;
  if (rate_ != 0) tokens_ -= amount;
}

double Pacer::TakePaid(int64_t now_ns) {
  Refill(now_ns);
  const double paid = std::max(0.0, untold_ + std::min(tokens_, 0.0));
  untold_ -= paid;
  return paid;
}

SleepingPacer::SleepingPacer(uint64_t per_second, const Clock* clock) : clock_(clock) {
  SetRate(per_second);
}

void SleepingPacer::SetRate(uint64_t per_second) {
  MutexLock lock(pacer_mu_);
  pacer_.SetRate(std::max<uint64_t>(per_second, 1), clock_->MonotonicNs());
}

bool SleepingPacer::Spend(uint64_t amount) {
  const int64_t wait_ms = TakeTurnMs(amount);
  return wait_ms < kShortestSleepMs ? !Stopped() : Sleep(wait_ms);
}

int64_t SleepingPacer::TakeTurnMs(uint64_t amount) {
  MutexLock lock(pacer_mu_);
  const int64_t wait_ns = pacer_.WaitNs(clock_->MonotonicNs());
  pacer_.Take(static_cast<double>(amount));
  return wait_ns / 1'000'000;
}

}  // namespace openefs
