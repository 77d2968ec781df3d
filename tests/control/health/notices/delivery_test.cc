#include "control/health/notices/delivery.h"

#include <catch2/catch.hpp>

namespace openefs::control {
namespace {

constexpr int64_t kNoticeDayMs = int64_t{24} * 3'600'000;
constexpr int64_t kSomeDayMs = 20'000 * kNoticeDayMs;

int AttemptsInADay(const Delivery& delivery) {
  pb::NoticeLedger ledger;
  int attempts = 0;
  for (int64_t now_ms = kSomeDayMs; now_ms < kSomeDayMs + kNoticeDayMs; now_ms += 30'000) {
    if (!MayDeliver(ledger, now_ms)) continue;
    ++attempts;
    NoteDelivery(delivery, now_ms, ledger);
  }
  return attempts;
}

TEST_CASE("notices: failed deliveries back off, refused ones most") {
  CHECK(AttemptsInADay({Delivery::kSent, "one recipient was refused"}) == 2'880);
  CHECK(AttemptsInADay({Delivery::kUnanswered, "no connection"}) == 292);
  CHECK(AttemptsInADay({Delivery::kRefused, "wrong password"}) == 29);
  CHECK(AttemptsInADay({Delivery::kUnanswered, "HTTP 429", kNoticeDayMs / 4}) == 4);
}

TEST_CASE("notices: a success or a wrong clock ends the pause") {
  pb::NoticeLedger ledger;
  NoteDelivery({Delivery::kRefused, "wrong password", 365 * kNoticeDayMs}, kSomeDayMs, ledger);
  CHECK_FALSE(MayDeliver(ledger, kSomeDayMs - 1'000));
  CHECK(MayDeliver(ledger, kSomeDayMs + kNoticeDayMs));
  CHECK(MayDeliver(ledger, kSomeDayMs - kNoticeDayMs));
  NoteDelivery({}, kSomeDayMs, ledger);
  CHECK(MayDeliver(ledger, kSomeDayMs));
  CHECK(ledger.error().empty());
}

}  // namespace
}  // namespace openefs::control
