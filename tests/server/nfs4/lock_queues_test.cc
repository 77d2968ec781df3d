#include "server/nfs4/lock_queues.h"

#include <catch2/catch.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/random.h"

namespace openefs::nfs4 {
namespace {

constexpr uint64_t kAwaitedFile = 5;

LockWaiter WaiterAt(uint64_t offset, const std::string& owner, bool exclusive = true) {
  LockWaiter waiter;
  waiter.request.mutable_file()->set_inode(kAwaitedFile);
  pb::Lock& lock = *waiter.request.mutable_lock();
  lock.set_exclusive(exclusive);
  lock.mutable_range()->set_offset(offset);
  lock.mutable_owner()->set_owner(owner);
  return waiter;
}

uint64_t CheckedOffset(const LockQueues::Check& check) {
  return check.request.lock().range().offset();
}

// Ends the check as free. Returns the owners that got a notice.
std::vector<std::string> NoticesOf(LockQueues& queues, const LockQueues::Check& check) {
  std::vector<std::string> owners;
  queues.OnFree(check, [&owners](const LockWaiter& waiter) {
    owners.push_back(waiter.request.lock().owner().owner());
    return LockQueues::Notice::kSent;
  });
  return owners;
}

TEST_CASE("lock queues: 100 waiters that gave up cost the next one four rests") {
  LockQueues queues;
  for (int i = 0; i < 100; ++i) queues.Add(WaiterAt(0, std::to_string(i)));
  queues.Add(WaiterAt(0, "alive"));
  int rests = 0;
  for (;; ++rests) {
    const LockQueues::Check check = queues.NextCheck().value();
    if (NoticesOf(queues, check).back() == "alive") break;
    REQUIRE_FALSE(queues.NextCheck().has_value());
    queues.EndRest(check);
  }
  CHECK(rests == 4);
}

TEST_CASE("lock queues: while waiters take the lock, each release wakes one") {
  LockQueues queues;
  for (int i = 0; i < 10; ++i) queues.Add(WaiterAt(0, std::to_string(i)));
  for (int i = 0; i < 10; ++i) {
    CHECK(NoticesOf(queues, queues.NextCheck().value()) == std::vector{std::to_string(i)});
    queues.NoteChange(kAwaitedFile, 0);
  }
  CHECK(queues.waiters() == 0);
}

TEST_CASE("lock queues: waiters for a shared lock hear together") {
  LockQueues queues;
  for (int i = 0; i < 10; ++i) queues.Add(WaiterAt(0, std::to_string(i), /*exclusive=*/false));
  CHECK(NoticesOf(queues, queues.NextCheck().value()).size() == 10);
}

TEST_CASE("lock queues: a release is checked before the rest of a sweep") {
  LockQueues queues;
  for (uint64_t offset = 0; offset < 100; ++offset) {
    queues.Add(WaiterAt(offset, "owner"));
    queues.OnDenied(queues.NextCheck().value(), offset);
  }
  CHECK_FALSE(queues.NextCheck().has_value());
  queues.CheckAll();
  queues.NoteChange(kAwaitedFile, 77);
  CHECK(CheckedOffset(queues.NextCheck().value()) == 77);
}

// Locks come and go while checks are under way, and their changes are reported late or lost.
struct LockWeather {
  static constexpr uint64_t kOffsets = 4;

  void Step() {
    const uint64_t offset = random.Next64() % kOffsets;
    switch (random.Next64() % 8) {
      case 0:
        return queues.Add(WaiterAt(offset, std::to_string(random.Next64() % 5)));
      case 1:
        held[offset] = !held[offset];
        return unreported.push_back(offset);
      case 2:
        return Report(/*loses=*/offset == 0);
      case 3:
        if (offset == 0 && queues.waiters() > 0) queues.DropOldest();
        return;
      case 4:
      case 5:
        return Begin();
      case 6:
        return End();
      default:
        return EndRests();
    }
  }
  void Report(bool loses) {
    if (loses) queues.CheckAll();
    for (const uint64_t offset : std::exchange(unreported, {})) {
      if (!loses) queues.NoteChange(kAwaitedFile, offset);
    }
  }
  void Begin() {
    if (const auto check = queues.NextCheck())
      answers.emplace_back(*check, held[CheckedOffset(*check)]);
  }
  void End() {
    if (answers.empty()) return;
    const auto [check, was_held] = answers.back();
    answers.pop_back();
    if (was_held) return queues.OnDenied(check, CheckedOffset(check));
    NoticesOf(queues, check);
    rests.push_back(check);
  }
  void EndRests() {
    for (const LockQueues::Check& check : std::exchange(rests, {})) queues.EndRest(check);
  }
  void Settle() {
    Report(/*loses=*/false);
    do {
      End();
      EndRests();
      Begin();
    } while (!answers.empty());
  }

  SeededRandom random;
  LockQueues queues = {};
  std::map<uint64_t, bool> held = {};
  std::vector<uint64_t> unreported = {};
  std::vector<std::pair<LockQueues::Check, bool>> answers = {};
  std::vector<LockQueues::Check> rests = {};
};

TEST_CASE("lock queues: whatever overtakes a check, nobody is left waiting for a free range") {
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    INFO("seed " << seed);
    LockWeather weather{SeededRandom(seed)};
    for (int step = 0; step < 200; ++step) weather.Step();
    weather.Settle();
    for (LockQueues& queues = weather.queues; queues.waiters() > 0; queues.DropOldest())
      REQUIRE(weather.held[queues.oldest().request.lock().range().offset()]);
  }
}

}  // namespace
}  // namespace openefs::nfs4
