// Which reads and steps leave their thread, and what they see when they go on.
#include <catch2/catch.hpp>

#include "metadata/kv/fiber.h"
#include "tests/metadata/service/step_harness.h"

namespace openefs::metadata::testing {

TEST_CASE("with a lease a short read is answered inside the call, and no other is") {
  Harness h;
  h.node.Lead();
  const std::string session = h.Connect("c");
  pb::Operation format;
  format.mutable_format_file_system()->set_fs_id(kFs);
  h.One(format);
  uint32_t sequence = 0;
  const auto at_once = [&](const pb::Operation& operation) {
    pb::SegmentRequest request = WithSlot(session, ++sequence, PutRoot());
    *request.add_operations() = operation;
    std::promise<void> hold = h.HoldWorker();
    std::future<Answer> answer = h.Start(request);
    const bool is_answered = IsAnswered(answer);
    hold.set_value();
    CHECK(answer.get().value()->results(1).error() == pb::FS_OK);
    return is_answered;
  };
  CHECK_FALSE(at_once(GetSession(session)));
  h.node.lease = true;
  CHECK(at_once(GetSession(session)));
  pb::Operation job;
  job.mutable_list_merges();
  CHECK_FALSE(at_once(job));
  pb::Operation page;
  page.mutable_read_dir()->set_max_bytes(1 << 20);
  page.mutable_read_dir()->set_max_entries(1'000);
  CHECK(at_once(page));
  for (int i = 0; i < 40; ++i) at_once(Open(std::to_string(i), 3, "o", pb::Open::GUARDED));
  CHECK_FALSE(at_once(page));
  page.mutable_read_dir()->set_max_bytes(4096);
  CHECK(at_once(page));
  h.node.Follow(2);
  CHECK(absl::IsFailedPrecondition(h.Run(WithSlot(session, 1, PutRoot())).status()));
}

TEST_CASE("a read that needs the disk reads no row twice, and sees no later entry") {
  Harness h;
  h.node.Lead();
  h.node.lease = true;
  const std::string session = h.Connect("c");
  const pb::SegmentRequest request = WithSlot(session, 1, GetSession(session));
  int rows = 0;
  h.store->before_read = [&] { ++rows; };
  REQUIRE(h.Run(request).ok());
  const int all_rows = std::exchange(rows, 0);
  REQUIRE(all_rows > 1);
  h.store->before_read = [&] {
    if (++rows == all_rows) Fiber::WillBlock();
  };
  std::promise<void> hold = h.HoldWorker();
  std::future<Answer> answer = h.Start(request);
  CHECK_FALSE(IsAnswered(answer));
  REQUIRE(h.One(DestroySession(session)).error() == pb::FS_OK);
  const int before = rows;
  hold.set_value();
  CHECK(answer.get().value()->results(0).has_session());
  CHECK(rows == before);
}

TEST_CASE("a read that begins when its leader has dropped the steps is sent to the next one") {
  Files h;
  pb::Operation read;
  *read.mutable_read_plan()->mutable_stateid() =
      h.Ok(OnRoot(h.session, 4, OpenIt())).results(1).open().stateid();
  std::promise<void> hold = h.HoldWorker();
  std::future<Answer> answer = h.Start(OnFile(h.session, 5, h.file, read));
  REQUIRE_FALSE(IsAnswered(answer));
  h.node.Follow(2);
  hold.set_value();
  CHECK(answer.get().status() == absl::FailedPreconditionError("2"));
}

TEST_CASE("steps: one that waits for the disk holds up nobody, and minds what came meanwhile") {
  Files h;
  const std::string other = h.Connect("other");
  std::atomic<bool> is_cold = true;
  h.store->before_read = [&] {
    if (is_cold.exchange(false)) Fiber::WillBlock();
  };
  std::promise<void> hold = h.HoldWorker();
  std::future<Answer> answer = h.Start(OnRoot(h.session, 4, OpenIt()));
  REQUIRE_FALSE(IsAnswered(answer));
  const auto outcome = [&] {
    const int before = h.node.proposals;
    hold.set_value();
    const pb::OperationResult result = answer.get().value()->results(1);
    CHECK(h.node.proposals == before);
    return result;
  };
  SECTION("nothing") { CHECK(outcome().open().stateid().seqid() == 1); }
  SECTION("a copy of it") {
    const pb::SegmentResponse copy = h.Ok(OnRoot(h.session, 4, OpenIt()));
    CHECK(outcome().SerializeAsString() == copy.results(1).SerializeAsString());
  }
  SECTION("another open") {
    const pb::SegmentResponse opened = h.Ok(OnRoot(other, 1, OpenIt()));
    CHECK(outcome().open().stateid().other() != opened.results(1).open().stateid().other());
  }
  SECTION("the file's removal") {
    h.Ok(OnRoot(other, 1, Remove("file")));
    CHECK(outcome().error() == pb::FS_NOENT);
  }
  h.Purge();
}

}  // namespace openefs::metadata::testing
