#include "control/health/notices/delivery.h"

#include <catch2/catch.hpp>

#include "control/health/notices/message.h"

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

TEST_CASE("controls in a stored name or in a directory's name stay text in a notice") {
  const std::string name = "x\r\nBcc: other@example.com \xc2\x9b";
  const Notice notice{"1", absl::UnixEpoch(), name, "host", {{"quotas/full", {"full", name}}}};
  pb::NoticeSettings::Mail mail;
  mail.add_to("ops@example.com");
  CHECK_THAT(NoticeAsMail(notice, mail), !Catch::Contains("\nBcc"));
  CHECK_THAT(NoticeAsJson(notice, "/"),
             Catch::Contains(R"([openefs x\\r\\nBcc: other@example.com \\u009b] x\\r\\nBcc)"));
}

}  // namespace
}  // namespace openefs::control
