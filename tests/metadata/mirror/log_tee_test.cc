#include "metadata/mirror/log_tee.h"

#include <atomic>
#include <catch2/catch.hpp>
#include <thread>

namespace openefs::metadata {
namespace {

constexpr int64_t kEndlessPatienceMs = 3'600'000;

void BeginWriteOf(uint64_t index, LogTee& tee) {
  replication::GroupWrite write;
  write.entries = {{.index = index, .term = 1}};
  tee.Begin({&write, 1});
}

}  // namespace

TEST_CASE("a write of the log is finished only when the mirror has it") {
  LogTee tee(kEndlessPatienceMs);
  LogTee::Seat seat(&tee);
  seat.Join();
  std::atomic<uint64_t> mirrored = 0;
  constexpr uint64_t kWrites = 200;
  const std::jthread follower([&] {
    while (mirrored < kWrites) {
      const LogTee::Write write = seat.Take(kEndlessPatienceMs);
      if (write.entries == nullptr) continue;
      mirrored = write.entries->at(kSystemGroup).back().index;
      seat.Done(write.number);
    }
  });
  for (uint64_t index = 1; index <= kWrites; ++index) {
    BeginWriteOf(index, tee);
    tee.Finish();
    CHECK(mirrored == index);
  }
  CHECK(seat.IsAwaited());
}

TEST_CASE("a mirror that hangs is dropped, and learns later what it has missed") {
  LogTee tee(1);
  LogTee::Seat seat(&tee);
  seat.Join();
  BeginWriteOf(1, tee);
  CHECK_FALSE(seat.Take(0).is_durable);
  tee.Finish();
  CHECK_FALSE(seat.IsAwaited());
  BeginWriteOf(2, tee);
  CHECK(seat.Take(0).durable_ends.at(kSystemGroup) == 1);
}

TEST_CASE("a mirror that fails releases the write that waits for it") {
  LogTee tee(kEndlessPatienceMs);
  LogTee::Seat seat(&tee);
  seat.Join();
  BeginWriteOf(1, tee);
  const std::jthread follower([&seat] { seat.Leave(); });
  tee.Finish();
  CHECK_FALSE(seat.IsAwaited());
}

}  // namespace openefs::metadata
