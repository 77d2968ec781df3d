// What the leaders of two groups keep in memory, when a file system goes from one to the other.
#include <catch2/catch.hpp>

#include "tests/metadata/service/group_harness.h"

namespace openefs::metadata::testing {
namespace {

struct TwoGroups {
  TwoGroups() {
    to.random.Next64();  // so that their counters begin at different places
    from.node.Lead();
    to.node.Lead();
    pb::Operation format;
    format.mutable_format_file_system()->set_fs_id(kFs);
    REQUIRE(from.One(format).error() == pb::FS_OK);
  }

  static void Set(Harness& group, pb::Residence::State state) {
    pb::Operation set;
    set.mutable_set_residence()->set_fs_id(kFs);
    set.mutable_set_residence()->mutable_residence()->set_migration(1);
    set.mutable_set_residence()->mutable_residence()->set_state(state);
    REQUIRE(group.One(set).residence().residence().state() == state);
  }
  void SendBatch() {
    pb::Operation send;
    send.mutable_send_rows()->set_fs_id(kFs);
    send.mutable_send_rows()->set_migration(1);
    send.mutable_send_rows()->set_taken(taken);
    pb::Operation take;
    take.mutable_take_rows()->set_fs_id(kFs);
    take.mutable_take_rows()->set_migration(1);
    *take.mutable_take_rows()->mutable_batch() = from.One(send).batch();
    REQUIRE(to.One(take).residence().taken() == ++taken);
  }
  void Begin() {
    Set(from, pb::Residence::LEAVING);
    Set(to, pb::Residence::ARRIVING);
    SendBatch();
  }
  void Switch() {
    Set(from, pb::Residence::SEALED);
    SendBatch();
    Set(to, pb::Residence::SERVING);
  }
  pb::OperationResult Ask(Harness& group, const std::string& session, pb::Operation operation) {
    pb::SegmentRequest request = WithSlot(session, ++sequence, PutRoot());
    if (operation.has_close()) *request.add_operations() = Lookup("f");
    *request.add_operations() = std::move(operation);
    return *group.Run(std::move(request)).value()->results().rbegin();
  }

  Harness from{1};
  Harness to{2};
  uint64_t taken = 0;
  uint32_t sequence = 0;
};

const pb::Operation kOpenAlone = Open("f", 3, "o", pb::Open::UNCHECKED, 3);

TEST_CASE_METHOD(TwoGroups, "an open that no entry has yet goes along with its file system") {
  const std::string session = from.Connect("c");
  REQUIRE(Ask(from, session, Open("f", 3, "maker", pb::Open::UNCHECKED)).error() == pb::FS_OK);
  const int entries = from.node.proposals;
  const pb::Stateid stateid = Ask(from, session, Open("f", 1, "reader")).open().stateid();
  REQUIRE(from.node.proposals == entries);
  Begin();
  Switch();
  CHECK(Ask(from, session, Close(stateid)).error() == pb::FS_MOVED);
  CHECK(Ask(to, session, Close(stateid)).error() == pb::FS_OK);
}

TEST_CASE_METHOD(TwoGroups, "the new group hears of opens and closes after the first copy") {
  const std::string session = from.Connect("c");
  REQUIRE(Ask(from, session, Open("f", 3, "maker", pb::Open::UNCHECKED)).error() == pb::FS_OK);
  const pb::Stateid closed = Ask(from, session, Open("f", 1, "early")).open().stateid();
  Begin();
  REQUIRE(Ask(from, session, Close(closed)).error() == pb::FS_OK);
  const pb::Stateid opened = Ask(from, session, Open("f", 1, "late")).open().stateid();
  Switch();
  CHECK(Ask(to, session, Close(closed)).error() == pb::FS_BAD_STATEID);
  CHECK(Ask(to, session, Close(opened)).error() == pb::FS_OK);
}

TEST_CASE_METHOD(TwoGroups,
                 "clients have one full lease in the group that serves them afterwards") {
  const std::string silent = from.Connect("silent");
  REQUIRE(Ask(from, silent, kOpenAlone).error() == pb::FS_OK);
  Begin();
  const bool switches = GENERATE(true, false);
  from.clock.AdvanceMs(5'000);
  to.clock.AdvanceMs(5'000);
  if (switches) {
    Switch();
  } else {
    Set(from, pb::Residence::SEALED);
    Set(from, pb::Residence::SERVING);
  }
  Harness& winner = switches ? to : from;
  const std::string live = winner.Connect("live");
  winner.clock.AdvanceMs(1'400);
  CHECK(Ask(winner, live, kOpenAlone).error() == pb::FS_SHARE_DENIED);
  winner.clock.AdvanceMs(101);
  CHECK(Ask(winner, live, kOpenAlone).error() == pb::FS_OK);
}

}  // namespace
}  // namespace openefs::metadata::testing
