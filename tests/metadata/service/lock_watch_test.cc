// The one call that a leader holds for all lock waiters of a file system.
#include <catch2/catch.hpp>
#include <future>
#include <string>
#include <utility>

#include "metadata/service/lock_journal.h"
#include "metadata/service/wait_list.h"
#include "tests/metadata/service/step_harness.h"

namespace openefs::metadata::testing {
namespace {

struct WatchedLocks : Files {
  static constexpr uint32_t kWatchMs = 100;

  WatchedLocks() {
    node.lease = true;  // reads run inside the call
    const pb::LockChangesResult first = Take(Watch());
    REQUIRE(first.unknown());
  }

  std::future<Answer> Watch() {
    pb::SegmentRequest request;
    request.set_fs_id(kFs);
    request.set_wait_ms(kWatchMs);
    request.set_poll_index(cursor);
    request.add_operations()->mutable_watch_locks();
    return Start(request);
  }
  pb::LockChangesResult Take(std::future<Answer> watch) {
    REQUIRE(IsAnswered(watch));
    const pb::LockChangesResult result = watch.get().value()->results(0).lock_changes();
    cursor = result.cursor();
    return result;
  }
  void LockAt(uint64_t offset) {
    Ok(OnFile(session, ++sequence, file, LockNew(open, std::to_string(offset), true, offset, 1)));
  }

  uint64_t cursor = 0;
  uint32_t sequence = 10;
  pb::Stateid open =
      Ok(OnRoot(session, sequence, Open("file", 3, "locker"))).results(1).open().stateid();
};

TEST_CASE("lock watches: one is held until a lock changes, and misses no change in between") {
  WatchedLocks h;
  std::future<Answer> watch = h.Watch();
  h.Connect("unrelated");
  REQUIRE_FALSE(IsAnswered(watch));
  h.LockAt(7);
  const pb::LockChangesResult first = h.Take(std::move(watch));
  CHECK_FALSE(first.unknown());
  REQUIRE(first.changes_size() == 1);
  CHECK(first.changes(0).file() == h.file.inode());
  CHECK(first.changes(0).offset() == 7);
  h.LockAt(20);
  h.LockAt(30);
  const pb::LockChangesResult second = h.Take(h.Watch());
  REQUIRE(second.changes_size() == 2);
  CHECK(second.changes(0).offset() == 20);
  CHECK(second.changes(1).offset() == 30);
}

TEST_CASE("lock watches: a leader says when it cannot know what has changed") {
  WatchedLocks h;
  SECTION("too many changes") {
    for (uint64_t i = 0; i <= LockJournal::kMaxChanges; ++i) h.LockAt(2 * i);
  }
  SECTION("an election") {
    h.node.LoseLeadership();
    h.node.Lead();
  }
  SECTION("a long pause") {
    h.clock.AdvanceMs(LockJournal::kKeepMs + 1);
    h.group->ExpireWaits();
  }
  CHECK(h.Take(h.Watch()).unknown());
  CHECK_FALSE(IsAnswered(h.Watch()));
}

TEST_CASE("a change checks only the waiters of its own file system, which has only its share") {
  WaitList list;
  list.Open();
  int checks = 0;
  int refused = 0;
  const auto add = [&](uint64_t subject) {
    list.Add({.subject = subject,
              .is_ready = [&checks] { return ++checks == 0; },
              .wake = [&refused](WaitList::End end) { refused += end == WaitList::End::kNoRoom; }},
             {.total = 100, .per_client = 50});
  };
  for (int i = 0; i < 100; ++i) add(1);
  add(2);
  CHECK(refused == 50);
  checks = 0;
  list.WakeReady(2);
  CHECK(checks == 1);
}

TEST_CASE("a data node's heartbeat does not queue behind the reads of jobs") {
  Harness h(kSystemGroup);
  h.node.Lead();
  std::promise<void> hold = h.HoldWorker();
  WorkerPool::Job read = [](bool) {};
  while (h.workers.Submit(read)) read = [](bool) {};
  pb::SegmentRequest request;
  request.add_operations()->mutable_data_node_heartbeat()->set_node_id(1);
  std::future<Answer> heartbeat = h.Start(request);
  hold.set_value();
  CHECK(heartbeat.get().ok());
}

}  // namespace
}  // namespace openefs::metadata::testing
