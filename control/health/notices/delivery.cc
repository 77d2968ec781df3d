#include "control/health/notices/delivery.h"

#include <algorithm>
#include <cstdlib>

#include "common/backoff.h"
#include "common/text.h"
#include "control/core/records/test_scale.h"

namespace openefs::control {
namespace {

constexpr Backoff kUnansweredPauses(15'000, 5 * 60'000);
constexpr Backoff kRefusedPauses(60'000, 3'600'000);
constexpr int64_t kMostRetryAfterMs = int64_t{24} * 3'600'000;
constexpr size_t kMostDeliveryErrorBytes = 300;

}  // namespace

void NoteDelivery(const Delivery& delivery, int64_t now_ms, pb::NoticeLedger& ledger) {
  ledger.set_error(ToValidUtf8(delivery.problem, kMostDeliveryErrorBytes));
  if (delivery.outcome == Delivery::kSent) return ledger.clear_pause();
  pb::NoticeLedger::Pause& pause = *ledger.mutable_pause();
  const Backoff& pauses =
      delivery.outcome == Delivery::kRefused ? kRefusedPauses : kUnansweredPauses;
  pause.set_since_ms(now_ms);
  pause.set_backoff_ms(pauses.AfterMs(pause.backoff_ms()));
  pause.set_retry_after_ms(std::min(delivery.retry_after_ms, kMostRetryAfterMs));
}

// A pause that a clock far ahead has begun must not silence the cluster.
bool MayDeliver(const pb::NoticeLedger& ledger, int64_t now_ms) {
  const pb::NoticeLedger::Pause& pause = ledger.pause();
  return std::abs(now_ms - pause.since_ms()) >=
         std::max(ScaledWaitMs(pause.backoff_ms()), pause.retry_after_ms());
}

}  // namespace openefs::control
