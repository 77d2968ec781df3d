// OPEN and CLOSE beside the log: when they take that way, and how the log gets them.
#include "metadata/service/unlogged_rows.h"

#include <catch2/catch.hpp>

#include "metadata/client/shards/settlement.h"
#include "metadata/fsck/check.h"
#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/state/unlogged_table.h"
#include "tests/metadata/service/step_harness.h"
#include "tests/metadata/state/data_operations.h"

namespace openefs::metadata::testing {

TEST_CASE("steps: a file is opened and closed without an entry") {
  Files h;
  const int before = h.node.proposals;
  const pb::SegmentResponse opened = h.Ok(OnRoot(h.session, 3, OpenIt()));
  h.Ok(h.Closing(4, opened.results(1).open().stateid()));
  CHECK(h.node.proposals == before);
  REQUIRE(h.node.volatiles.size() >= 2);
  // Nothing is left of the open: what nobody below has need not be removed there.
  h.LogAll();
  CHECK(h.CountStates() == 0);
}

TEST_CASE("steps: a READ between OPEN and CLOSE needs no entry") {
  Files h;
  pb::Stateid current;
  current.set_seqid(1);
  current.set_other(std::string(12, '\0'));
  const uint32_t count = GENERATE(4'096, 1 << 20);
  pb::SegmentRequest request = OnRoot(h.session, 3, OpenIt());
  pb::ReadPlan* read = request.add_operations()->mutable_read_plan();
  *read->mutable_stateid() = current;
  read->set_count(count);
  *request.add_operations() = Close(current);
  const int before = h.node.proposals;
  h.Ok(request);
  CHECK(h.node.proposals == before);
}

TEST_CASE("a recall lasts a lease under any number of leaders, and begins anew after an outage") {
  constexpr uint32_t kLeaseMs = 500;
  Files h;
  pb::Operation ask = OpenIt();
  ask.mutable_open()->set_delegate_for_ms(kLeaseMs);
  ask.mutable_open()->set_wants_delegation(true);
  REQUIRE(h.Ok(OnRoot(h.session, 3, ask)).results(1).open().has_delegation());
  const std::string writer = h.Connect("writer");
  uint32_t sequence = 0;
  const auto write = [&] {
    return h.Run(OnRoot(writer, ++sequence, Open("file", 2, "o"))).value()->results(1).error();
  };
  REQUIRE(write() == pb::FS_DELAY);
  if (GENERATE(false, true)) {
    for (int tenth = 1; tenth <= 10; ++tenth) {
      h.node.Follow(2);
      h.node.Lead();
      CHECK(write() == pb::FS_DELAY);
      h.clock.AdvanceMs(kLeaseMs / 10);
      CHECK(write() == (tenth < 10 ? pb::FS_DELAY : pb::FS_OK));
    }
    return;
  }
  h.node.Follow(2);
  h.clock.AdvanceMs(kLeaseMs / 2);
  h.node.Lead();  // too briefly for anybody to be called
  CHECK(write() == pb::FS_DELAY);
  h.node.Follow(2);
  h.clock.AdvanceMs(10 * kLeaseMs);
  h.node.Lead();
  CHECK(write() == pb::FS_DELAY);
  pb::Operation list;
  list.mutable_list_recalls();
  CHECK(h.One(list).recalls().recalls_size() == 1);
  CHECK(CheckStore(*h.group->Snapshot()).problems == std::vector<std::string>());
  h.clock.AdvanceMs(kLeaseMs);
  CHECK(write() == pb::FS_OK);
}

TEST_CASE("steps: an owner of NFSv4.0 opens and closes without an entry too") {
  Files h;
  const std::string address(16, 'a');
  pb::Operation set, confirm_client, confirm, open = OpenIt();
  set.mutable_set_client_id()->set_owner_id("old");
  set.mutable_set_client_id()->set_address(address);
  const pb::ExchangeIdResult client = h.One(set).exchange_id();
  confirm_client.mutable_confirm_client_id()->set_client_id(client.client_id());
  confirm_client.mutable_confirm_client_id()->set_verifier(client.verifier());
  REQUIRE(h.One(confirm_client).error() == pb::FS_OK);
  open.mutable_open()->mutable_owner()->set_client_id(client.client_id());
  uint32_t xid = 0;
  const auto run = [&](pb::Operation operation, uint32_t seqid) {
    operation.mutable_sequence()->set_seqid(seqid);
    pb::SegmentRequest request = operation.has_open() ? OnRoot(address, ++xid, operation)
                                                      : OnFile(address, ++xid, h.file, operation);
    request.mutable_slot()->set_checksum(1);
    return h.Run(request).value()->results(1);
  };
  pb::Operation miss = open;
  miss.mutable_open()->set_name("missing");
  REQUIRE(run(miss, 7).error() == pb::FS_NOENT);
  const int unconfirmed = h.node.proposals;
  REQUIRE(run(miss, 8).error() == pb::FS_NOENT);
  CHECK(h.node.proposals == unconfirmed);
  *confirm.mutable_open_confirm()->mutable_stateid() = run(open, 1).open().stateid();
  const pb::Stateid confirmed = run(confirm, 2).stateid();
  const int before = h.node.proposals;
  CHECK(run(Close(confirmed), 3).error() == pb::FS_OK);
  CHECK(run(Close(confirmed), 3).error() == pb::FS_OK);  // its answer was lost
  const pb::Stateid second = run(open, 4).open().stateid();
  CHECK(h.node.proposals == before);
  h.LogAll();
  CHECK(h.CountStates() == 1);
  CHECK(run(Close(second), 5).error() == pb::FS_OK);
  h.LogAll();
  CHECK(CheckStore(*h.group->Snapshot()).problems == std::vector<std::string>());
}

TEST_CASE("steps: an open that stays is in the log after a second") {
  Files h;
  h.Ok(OnRoot(h.session, 3, OpenIt()));
  CHECK(h.CountStates() == 0);
  h.LogAll();
  CHECK(h.CountStates() == 1);
}

TEST_CASE("steps: a retry is answered as the first one was") {
  Files h;
  const pb::SegmentResponse first = h.Ok(OnRoot(h.session, 3, OpenIt()));
  const pb::SegmentResponse second = h.Ok(OnRoot(h.session, 3, OpenIt()));
  CHECK(first.SerializeAsString() == second.SerializeAsString());
  CHECK(first.results(1).open().stateid().seqid() == 1);
}

TEST_CASE("steps: who removes a file knows who has it open") {
  Files h;
  const pb::SegmentResponse opened = h.Ok(OnRoot(h.session, 3, OpenIt()));
  h.Ok(OnRoot(h.session, 4, Remove("file")));
  h.Purge();
  const int before = h.node.proposals;
  h.Ok(WithSlot(h.session, 5, PutFile(h.file)));  // it lives on
  CHECK(h.node.proposals == before);
  h.Ok(h.Closing(6, opened.results(1).open().stateid()));
  h.Purge();
  CHECK(h.Find(7) == pb::FS_STALE);
}

TEST_CASE(
    "steps: an unlinked file is stale and off its quotas from its last close, without a job") {
  Files h;
  pb::Operation put;
  put.mutable_put_quota()->mutable_record()->mutable_limit()->set_files(2);  // the root and "file"
  REQUIRE(h.Run(SegmentFor(kFs, put)).value()->results(0).error() == pb::FS_OK);
  const pb::Stateid open = h.Ok(OnRoot(h.session, 3, OpenIt())).results(1).open().stateid();
  h.Ok(OnRoot(h.session, 4, Remove("file")));
  const auto create = [&](uint32_t sequence) {
    const pb::Operation next = Open("next", 3, "owner", pb::Open::GUARDED);
    return h.Run(OnRoot(h.session, sequence, next)).value()->results(1).error();
  };
  CHECK(create(5) == pb::FS_DQUOT);
  h.Ok(h.Closing(6, open));
  const Answer again = h.Run(OnFile(h.session, 7, h.file, OpenCurrent(1, "owner")));
  CHECK(again.value()->results(0).error() == pb::FS_STALE);
  CHECK(create(8) == pb::FS_OK);
}

TEST_CASE("steps: the last close of a kept file is logged, because it changes quotas") {
  Files h;
  const std::string remover = h.Connect("remover");
  const pb::Stateid open = h.Ok(OnRoot(h.session, 3, OpenIt())).results(1).open().stateid();
  h.Ok(OnRoot(remover, 1, OpenIt()));
  h.Ok(OnRoot(remover, 2, Remove("file")));
  pb::Operation evict;
  evict.mutable_expire_client()->set_client_id(ClientOfSession(remover));
  REQUIRE(h.One(evict).error() == pb::FS_OK);
  const int before = h.node.proposals;
  h.Ok(h.Closing(4, open));
  CHECK(h.node.proposals > before);
  h.Purge();
}

TEST_CASE("steps: an unlinked file that two close at once is freed") {
  Files h;
  const std::string other = h.Connect("other");
  const pb::Stateid own = h.Ok(OnRoot(h.session, 3, OpenIt())).results(1).open().stateid();
  const pb::Stateid open = h.Ok(OnRoot(other, 1, OpenIt())).results(1).open().stateid();
  h.Ok(OnFile(other, 2, h.file, LockNew(open, "locker", false, 0, 1)));
  h.Ok(OnRoot(other, 3, Remove("file")));
  h.node.commit_at_once = false;
  auto logged = h.Start(OnFile(other, 4, h.file, Close(open)));
  auto step = h.Start(h.Closing(4, own));
  h.node.commit_at_once = true;
  h.node.Commit();
  CHECK((*step.get())->results(1).error() == pb::FS_OK);
  h.Purge();
  CHECK(h.Find(5) == pb::FS_STALE);
}

TEST_CASE("steps: a CLOSE is logged only if its loss would leave a lock or a denial behind") {
  Files h;
  const std::string held = GENERATE("a lock", "a denial", "a lock state without ranges");
  const uint32_t denies = held == "a denial" ? 2 : 0;
  const pb::Operation opening = Open("file", 1, "owner", pb::Open::NO_CREATE, denies);
  const pb::Stateid open = h.Ok(OnRoot(h.session, 3, opening)).results(1).open().stateid();
  if (held != "a denial") {
    const pb::SegmentResponse locked =
        h.Ok(OnFile(h.session, 4, h.file, LockNew(open, "locker", false, 0, 1)));
    if (held != "a lock")
      h.Ok(OnFile(h.session, 5, h.file, Unlock(locked.results(1).stateid(), 0, 1)));
  }
  const int before = h.node.proposals;
  h.Ok(h.Closing(6, open));
  CHECK((h.node.proposals == before) == (held == "a lock state without ranges"));
  h.Purge();
  CHECK(h.CountStates() == 0);
}

TEST_CASE("steps: an OPEN that asks for a delegation is logged only if it gets one") {
  Files h;
  pb::Operation ask = OpenIt();
  ask.mutable_open()->set_delegate_for_ms(500);
  ask.mutable_open()->set_wants_delegation(true);
  const bool is_written = GENERATE(false, true);
  if (is_written) h.Ok(OnRoot(h.Connect("writer"), 1, Open("file", 2, "owner")));
  const int before = h.node.proposals;
  CHECK(h.Ok(OnRoot(h.session, 3, ask)).results(1).open().has_delegation() == !is_written);
  CHECK((h.node.proposals == before) == is_written);
}

TEST_CASE("steps: a snapshot has no row of one that the state has got and changed since") {
  Files h;
  auto& machine = static_cast<MetadataStateMachine&>(*h.group->machine());
  FakeNode holders;
  UnloggedRows rows(kFirstNamespaceGroup, &holders, &machine, &h.clock);
  rows.Begin(1);
  const std::string key = keys::Slot(h.session, 0);  // as the step of Files has left it
  UnloggedRows::Attempt step([&](Transaction& txn, StepEnvironment&, uint32_t) {
    txn.Put(key, "older");
    return true;
  });
  const auto taken =
      rows.Run({}, UnloggedRows::Source::kDisk, step, [] { return [](absl::Status) {}; });
  REQUIRE(taken == UnloggedRows::Outcome::kTaken);
  std::string value;
  REQUIRE(rows.Snapshot()->Get(key, &value));
  CHECK(value != "older");
}

TEST_CASE("steps: those that an entry has not taken along outlast the rows of thousands") {
  Files h;
  uint32_t sequence = 3;
  for (int i = 0; i < 400; ++i) {
    const pb::SegmentResponse opened = h.Ok(OnRoot(h.session, ++sequence, OpenIt()));
    h.Ok(h.Closing(++sequence, opened.results(1).open().stateid()));
  }
  h.node.commit_at_once = false;
  h.LogAll();
  const pb::SegmentResponse opened = h.Ok(OnRoot(h.session, ++sequence, OpenIt()));
  h.node.commit_at_once = true;
  h.node.Commit();
  CHECK(h.CountStates() == 0);
  h.LogAll();
  CHECK(h.CountStates() == 1);
  h.Ok(h.Closing(++sequence, opened.results(1).open().stateid()));
  h.Purge();
  CHECK(h.CountStates() == 0);
}

TEST_CASE("steps: an open that locks stand on gets no seqid that could be lost") {
  Files h;
  const bool locks = GENERATE(false, true);
  const pb::Stateid open = h.Ok(OnRoot(h.session, 4, OpenIt())).results(1).open().stateid();
  pb::Operation lock;
  lock.mutable_lock()->set_new_owner(true);
  lock.mutable_lock()->mutable_range()->set_length(1);
  *lock.mutable_lock()->mutable_open_stateid() = open;
  if (locks) h.Ok(OnFile(h.session, 5, h.file, lock));
  const int before = h.node.proposals;
  CHECK(h.Ok(OnRoot(h.session, 6, OpenIt())).results(1).open().stateid().seqid() == 2);
  CHECK((h.node.proposals > before) == locks);
}

TEST_CASE("steps: a migration hears of what they change") {
  Files h;
  pb::Operation leave;
  leave.mutable_set_residence()->set_fs_id(kFs);
  leave.mutable_set_residence()->mutable_residence()->set_state(pb::Residence::LEAVING);
  leave.mutable_set_residence()->mutable_residence()->set_migration(1);
  REQUIRE(h.One(leave).error() == pb::FS_OK);
  uint64_t taken = 0;
  const auto states_sent = [&] {
    pb::Operation send;
    send.mutable_send_rows()->set_fs_id(kFs);
    send.mutable_send_rows()->set_migration(1);
    send.mutable_send_rows()->set_taken(taken++);
    const pb::RowBatch batch = h.One(send).batch();
    REQUIRE(batch.caught_up());
    std::vector<bool> exist;
    for (const auto& row : batch.rows()) {
      if (TagOf(row.key()) == KeyTag::kState) exist.push_back(!row.removed());
    }
    return exist;
  };
  REQUIRE(states_sent().empty());
  const int before = h.node.proposals;
  const pb::SegmentResponse opened = h.Ok(OnRoot(h.session, 3, OpenIt()));
  CHECK(states_sent() == std::vector{true});
  h.Ok(h.Closing(4, opened.results(1).open().stateid()));
  CHECK(states_sent() == std::vector{false});
  CHECK(h.node.proposals == before + 2);
}

TEST_CASE("steps: none runs beside an entry that it might meet") {
  Files h;
  h.node.commit_at_once = false;
  auto removed = h.Start(OnRoot(h.session, 3, Remove("file")));
  const size_t held = h.node.volatiles.size();
  auto opened = h.Start(OpenOfSlot(h.session, 1));
  CHECK(h.node.volatiles.size() == held);
  h.node.Commit();
  CHECK(removed.get().ok());
  CHECK((*opened.get())->results(1).error() == pb::FS_NOENT);
}

TEST_CASE("steps: those that wait for an entry are no more work than an entry") {
  Files h;
  const uint32_t count = GENERATE(4'096, 1 << 20);
  const std::string readers[] = {h.Connect("one"), h.Connect("two")};
  h.node.commit_at_once = false;
  auto removed = h.Start(OnRoot(h.session, 3, Remove("other")));
  const size_t held = h.node.volatiles.size();
  std::vector<std::future<Answer>> answers;
  for (uint32_t i = 0; i < 128; ++i) {
    pb::SegmentRequest request = OpenOfSlot(readers[i % 2], i / 2);
    request.add_operations()->mutable_read_plan()->set_count(count);
    answers.push_back(h.Start(request));
  }
  h.node.commit_at_once = true;
  h.node.Commit();
  for (auto& answer : answers) CHECK((*answer.get())->results(2).error() == pb::FS_OK);
  CHECK(h.node.volatiles.size() - held == (count == 4'096 ? 128 : 114));
}

TEST_CASE(
    "steps: they run beside other clients' creations and locks, with state ids of their own") {
  Files h;
  const std::string other = h.Connect("other");
  const pb::Stateid open = h.Ok(OnRoot(other, 1, OpenIt())).results(1).open().stateid();
  h.node.commit_at_once = false;
  auto made = h.Start(OnRoot(other, 2, Open("new", 3, "owner", pb::Open::GUARDED)));
  auto locked = h.Start(OnFile(other, 3, h.file, LockNew(open, "locker", false, 0, 1)));
  const size_t held = h.node.volatiles.size();
  auto opened = h.Start(OnRoot(h.session, 3, OpenIt()));
  CHECK(h.node.volatiles.size() == held + 1);
  h.node.commit_at_once = true;
  h.node.Commit();
  CHECK((*made.get())->results(1).error() == pb::FS_OK);
  CHECK((*locked.get())->results(1).error() == pb::FS_OK);
  h.LogAll();
  CHECK(h.CountStates() == 4);
  CHECK(CheckStore(*h.group->Snapshot()).problems == std::vector<std::string>());
}

TEST_CASE("steps: the first of a term leaves room for the state ids of entries under way") {
  Files h;
  const std::string other = h.Connect("other");
  h.node.Follow(2);
  h.node.Lead();
  h.node.commit_at_once = false;
  auto made = h.Start(OnRoot(other, 1, Open("new", 3, "owner", pb::Open::GUARDED)));
  const size_t held = h.node.volatiles.size();
  auto opened = h.Start(OnRoot(h.session, 3, OpenIt()));
  h.node.commit_at_once = true;
  h.node.Commit();
  CHECK(h.node.volatiles.size() == held + 1);
  h.LogAll();
  CHECK(h.CountStates() == 2);
}

TEST_CASE("steps: ids that one has reserved before a change of members put no counter back") {
  Files h;
  Transaction txn(h.group->Snapshot());
  pb::UnloggedRows step;
  step.set_term(99);
  step.set_first(1);
  step.set_last(1);
  step.add_rows()->set_key(keys::StateCounter());
  step.mutable_rows(0)->set_value(EncodeU64(NextStateId(txn) + 1'000));
  REQUIRE(TakeEntryOfRaft(txn, kNewestRules, "").ok());
  const uint64_t skipped_to = NextStateId(txn);
  REQUIRE(TakeUnlogged(txn, kNewestRules, 99, step));
  CHECK(NextStateId(txn) == skipped_to);
}

TEST_CASE("steps: another client's removal, denial or freeing of the file comes first") {
  Files h;
  const std::string other = h.Connect("other");
  pb::SegmentRequest meets = OnRoot(other, 3, Remove("file"));
  pb::FsError expected = pb::FS_STALE;
  SECTION("removal") {}
  SECTION("denial") {
    meets = OnRoot(other, 3, Open("file", 1, "owner", pb::Open::NO_CREATE, 1));
    expected = pb::FS_SHARE_DENIED;
  }
  SECTION("the last CLOSE of an unlinked file, with a lock") {
    const pb::Stateid open = h.Ok(OnRoot(other, 1, OpenIt())).results(1).open().stateid();
    h.Ok(OnRoot(other, 2, Remove("file")));
    h.Ok(OnFile(other, 3, h.file, LockNew(open, "locker", false, 0, 1)));
    meets = OnFile(other, 4, h.file, Close(open));
  }
  h.node.commit_at_once = false;
  auto met = h.Start(meets);
  auto opened = h.Start(OnFile(h.session, 3, h.file, OpenCurrent(1, "owner")));
  h.node.commit_at_once = true;
  h.node.Commit();
  CHECK((*opened.get())->results().rbegin()->error() == expected);
}

TEST_CASE("steps: a client has none while an entry may end its state") {
  Files h;
  const pb::Stateid own = h.Ok(OnRoot(h.session, 3, OpenIt())).results(1).open().stateid();
  h.Ok(OnFile(h.session, 4, h.file, LockNew(own, "locker", false, 0, 1)));
  h.clock.AdvanceMs(10 * 60'000);
  const std::string other = h.Connect("other");
  const pb::SegmentResponse opened = h.Ok(OnRoot(other, 1, Open("file", 3, "owner")));
  h.node.commit_at_once = false;
  const pb::Stateid& open = opened.results(1).open().stateid();
  auto taken = h.Start(OnFile(other, 2, h.file, LockNew(open, "locker", true, 0, 1)));
  auto back = h.Start(OnRoot(h.session, 5, Open("file", 1, "second owner")));
  h.node.commit_at_once = true;
  h.node.Commit();
  CHECK((*taken.get())->results(1).error() == pb::FS_OK);
  CHECK((*back.get())->results(0).error() == pb::FS_BADSESSION);
  h.LogAll();
  CHECK(CheckStore(*h.group->Snapshot()).problems == std::vector<std::string>());
}

TEST_CASE("steps: one that is late does not move its slot back behind an entry") {
  Files h;
  pb::Operation link;
  link.mutable_link()->set_new_name("second");
  pb::SegmentRequest linking = OnRoot(h.session, 4, link);
  *linking.mutable_registers()->mutable_saved() = h.file;
  h.node.commit_at_once = false;
  auto linked = h.Start(linking);
  const size_t held = h.node.volatiles.size();
  auto beside = h.Start(OpenOfSlot(h.session, 1));
  CHECK(h.node.volatiles.size() == held + 1);
  auto late = h.Start(OnRoot(h.session, 3, OpenIt()));
  h.node.commit_at_once = true;
  h.node.Commit();
  REQUIRE((*linked.get())->results(1).error() == pb::FS_OK);
  CHECK((*late.get())->results(0).error() == pb::FS_SEQ_MISORDERED);
  h.LogAll();
  h.Ok(linking);  // a retry, which would hear EXIST if it ran again
}

// Otherwise a late copy of the request opens the file after its client was told that it ended.
TEST_CASE("steps: none runs while a slot's operation is being refused") {
  Files h;
  h.node.commit_at_once = false;
  pb::Operation refuse;
  refuse.mutable_refuse_write()->set_error(pb::FS_NOT_SAME);
  pb::SegmentRequest request = WithSlot(h.session, 3, refuse);
  request.set_first_operation_index(2);
  auto refused = h.Start(request);
  const size_t held = h.node.volatiles.size();
  auto late = h.Start(OnRoot(h.session, 3, OpenIt()));
  CHECK(h.node.volatiles.size() == held);
  h.node.Commit();
  CHECK((*refused.get())->results(0).error() == pb::FS_NOT_SAME);
  CHECK((*late.get())->results().rbegin()->error() == pb::FS_SEQ_FALSE_RETRY);
  CHECK(h.CountStates() == 0);
}

TEST_CASE("steps: one that meets an entry runs behind it, before the next one and in none") {
  Files h;
  const std::string other = h.Connect("other");
  h.node.commit_at_once = false;
  auto in_the_way = h.Start(OnRoot(other, 1, Remove("none")));
  const int proposals = h.node.proposals;
  const size_t held = h.node.volatiles.size();
  auto waits = h.Start(OpenOfSlot(h.session, 1));
  // So many would make a second entry at once, and entries could be in the way for ever.
  for (uint32_t i = 0; i < kWorthAnotherEntry; ++i) h.Start(OnRoot(other, 2 + i, Remove("file")));
  CHECK(h.node.proposals == proposals);
  CHECK(h.node.volatiles.size() == held);
  h.node.CommitOne();
  CHECK(h.node.volatiles.size() == held + 1);
  CHECK(h.node.proposals == proposals + 1);
  h.node.Commit();
  CHECK((*waits.get())->results(1).error() == pb::FS_OK);
  CHECK(h.Find(4) == pb::FS_OK);
}

TEST_CASE("steps: those that wait do not run if the entry may be committed and is not applied") {
  Files h;
  h.node.commit_at_once = false;
  auto removed = h.Start(OnRoot(h.session, 3, Remove("file")));
  auto waits = h.Start(OpenOfSlot(h.session, 1));
  const size_t held = h.node.volatiles.size();
  if (GENERATE(false, true)) h.node.Follow(2);
  h.node.Drop(absl::UnknownError("committed, but this replica has stopped"));
  CHECK_FALSE(waits.get().ok());
  CHECK(h.node.volatiles.size() == held);
  h.node.commit_at_once = true;
  h.node.Lead();
  h.Ok(OnRoot(h.session, 3, Remove("file")));
}

TEST_CASE("steps: an entry that comes after lost ones does nothing, and comes again") {
  Files h;
  h.node.commit_at_once = false;
  const pb::SegmentResponse opened = h.Ok(OnRoot(h.session, 3, OpenIt()));
  pb::Operation change;
  change.mutable_set_attr()->mutable_change()->set_mode(0600);
  auto lost = h.Start(OnFile(h.session, 4, h.file, change));
  h.node.Drop(absl::UnavailableError("too many proposals in flight"));
  CHECK_FALSE(lost.get().ok());
  h.node.commit_at_once = true;
  h.Ok(h.Closing(5, opened.results(1).open().stateid()));
  h.LogAll();
  CHECK(h.CountStates() == 0);
}

TEST_CASE("steps: the next leader goes on from what was held in memory") {
  Files h;
  const size_t before = h.node.volatiles.size();
  const pb::SegmentResponse opened = h.Ok(OnRoot(h.session, 3, OpenIt()));
  h.node.Follow(2);
  h.node.Recover(before);
  h.node.Lead();
  CHECK(h.CountStates() == 1);
  h.Ok(h.Closing(4, opened.results(1).open().stateid()));
  h.LogAll();
  CHECK(h.CountStates() == 0);
}

}  // namespace openefs::metadata::testing
