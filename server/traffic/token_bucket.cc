#include "server/traffic/token_bucket.h"

#include <algorithm>
#include <cmath>

namespace openefs::traffic {
namespace {

constexpr double kNsPerSecond = 1e9;
// What is not used is kept for this long: it makes up for late timers and slow requests.
constexpr double kSavedSeconds = 0.2;

}  // namespace

void TokenBucket::Refill(int64_t now_ns) {
  if (now_ns <= refilled_ns_) return;
  const double earned = rate_ * static_cast<double>(now_ns - refilled_ns_) / kNsPerSecond;
  tokens_ = std::min(tokens_ + earned, rate_ * kSavedSeconds);
  refilled_ns_ = now_ns;
}

void TokenBucket::SetRate(uint64_t rate, int64_t now_ns) {
  Refill(now_ns);
  rate_ = static_cast<double>(rate);
  if (rate == 0) tokens_ = 0;
}

int64_t TokenBucket::WaitNs(int64_t now_ns) {
  if (rate_ == 0) return 0;
  Refill(now_ns);
  return tokens_ >= 0 ? 0 : static_cast<int64_t>(std::ceil(SecondsOf(-tokens_) * kNsPerSecond));
}

void TokenBucket::Take(double amount) {
  untold_ += amount;
  if (rate_ != 0) tokens_ -= amount;
}

pb::ShareThroughput::Use TokenBucket::TakeUse(int64_t now_ns) {
  pb::ShareThroughput::Use use;
  use.set_exhausted(WaitNs(now_ns) > 0);
  const double paid = std::max(0.0, untold_ + std::min(tokens_, 0.0));
  use.set_used(static_cast<uint64_t>(paid));
  untold_ -= paid;
  return use;
}

}  // namespace openefs::traffic
