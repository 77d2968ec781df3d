// Owners of NFSv4.0, whose requests are counted, and replay keys, by which requests are known
// again.
#include <catch2/catch.hpp>
#include <memory>
#include <string>
#include <vector>

#include "common/limits.h"
#include "metadata/fsck/check.h"
#include "metadata/ops/driver/segment.h"
#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/service/growth.h"
#include "metadata/state/limits.h"
#include "metadata/state/unlogged_table.h"
#include "proto/records.pb.h"
#include "tests/metadata/state/test_group.h"

namespace openefs::metadata::testing {
namespace {

constexpr uint32_t kSameSlot = 255;  // the distance of xids

constexpr KeyTag kTags[] = {KeyTag::kStateOwner, KeyTag::kStateOfOwner, KeyTag::kClosedState,
                            KeyTag::kReplayAddress, KeyTag::kReplay};

void CheckSound(TestGroup& group) {
  const CheckReport report = CheckStore(*group.Snapshot());
  for (const std::string& problem : report.problems) UNSCOPED_INFO(problem);
  CHECK(report.problem_count == 0);
}

// A client that does as RFC 7530 says.
class OldClient {
 public:
  OldClient(TestGroup* group, const std::string& name, char address = 'a', uint64_t verifier = 1)
      : group_(group), address_(16, address) {
    pb::Operation set;
    set.mutable_set_client_id()->set_owner_id(name);
    set.mutable_set_client_id()->set_verifier(verifier);
    set.mutable_set_client_id()->set_address(address_);
    const pb::OperationResult made = group->Run({set});
    REQUIRE(made.error() == pb::FS_OK);
    id = made.exchange_id().client_id();
    pb::Operation confirm;
    confirm.mutable_confirm_client_id()->set_client_id(id);
    confirm.mutable_confirm_client_id()->set_verifier(made.exchange_id().verifier());
    REQUIRE(group->Run({confirm}).error() == pb::FS_OK);
  }

  // A request by this xid, after PUTROOT.
  pb::SegmentRequest Request(uint32_t xid, std::vector<pb::Operation> operations) const {
    pb::SegmentRequest request;
    request.set_group(group_->group());
    request.mutable_slot()->set_session_id(address_);
    request.mutable_slot()->set_slot(xid % kReplaySlots);
    request.mutable_slot()->set_sequence_id(xid);
    request.mutable_slot()->set_checksum(operations.back().ByteSizeLong() << 1 | 1);
    *request.add_operations() = PutRoot();
    for (pb::Operation& operation : operations) *request.add_operations() = std::move(operation);
    return request;
  }
  pb::OperationResult Run(pb::Operation operation) {
    const pb::SegmentResponse response = group_->Apply(Request(++xid_, {std::move(operation)}));
    return *response.results().rbegin();
  }

  pb::Operation OpenBy(const std::string& owner, uint32_t seqid, const std::string& name) const {
    pb::Operation open = Open(name, 3, owner, pb::Open::UNCHECKED);
    open.mutable_open()->mutable_owner()->set_client_id(id);
    open.mutable_sequence()->set_seqid(seqid);
    return open;
  }
  static pb::Operation InTurn(pb::Operation operation, uint32_t seqid) {
    operation.mutable_sequence()->set_seqid(seqid);
    return operation;
  }
  // What stands on the file that was opened last: OPEN sets the current file, a new request does
  // not have it.
  pb::OperationResult OnFile(const std::string& name, pb::Operation operation) {
    const auto response = group_->Apply(Request(++xid_, {Lookup(name), std::move(operation)}));
    return *response.results().rbegin();
  }

  uint64_t id = 0;

 private:
  TestGroup* const group_;
  const std::string address_;
  uint32_t xid_ = 1000;
};

size_t Left(TestGroup& group) {
  size_t left = 0;
  for (const KeyTag tag : kTags) left += group.CountKeys(0, static_cast<uint8_t>(tag));
  return left;
}

TEST_CASE("a request is known again by its replay key, until two others have had its slot") {
  TestGroup group;
  OldClient client(&group, "c");
  pb::Operation make;
  make.mutable_create()->set_type(pb::DIRECTORY);
  make.mutable_create()->set_name("d");
  const pb::SegmentRequest request = client.Request(7, {make});
  const auto error = [&](const pb::SegmentRequest& sent) {
    return group.Apply(sent).results().rbegin()->error();
  };
  REQUIRE(error(request) == pb::FS_OK);
  CHECK(error(request) == pb::FS_OK);
  pb::SegmentRequest other = request;  // from another client behind the same address
  other.mutable_slot()->set_checksum(request.slot().checksum() + 2);
  CHECK(error(other) == pb::FS_EXIST);
  CHECK(error(request) == pb::FS_OK);
  CHECK(error(client.Request(7 + kSameSlot, {make})) == pb::FS_EXIST);
  CHECK(error(request) == pb::FS_EXIST);
  CheckSound(group);

  SECTION("an address has results as long as it has clients") {
    OldClient second(&group, "second");
    pb::Operation expire;
    expire.mutable_expire_client()->set_client_id(client.id);
    REQUIRE(group.Run({expire}).error() == pb::FS_OK);
    CHECK(Left(group) == 3);
    expire.mutable_expire_client()->set_client_id(second.id);
    REQUIRE(group.Run({expire}).error() == pb::FS_OK);
    CHECK(Left(group) == 0);
    CHECK(error(request) == pb::FS_EXIST);
    CHECK(Left(group) == 0);
  }
}

TEST_CASE("a late copy of a resent request has no effect, however many requests have followed") {
  TestGroup group;
  OldClient client(&group, "c");
  pb::Operation make;
  make.mutable_create()->set_type(pb::DIRECTORY);
  make.mutable_create()->set_name("d");
  pb::Operation remove;
  remove.mutable_remove()->set_name("d");
  const auto error = [&](pb::SegmentRequest request, bool may_be_resent) {
    request.mutable_slot()->set_may_be_resent(may_be_resent);
    return group.Apply(request).results().rbegin()->error();
  };
  REQUIRE(client.Run(make).error() == pb::FS_OK);
  const pb::SegmentRequest late = client.Request(7, {remove});
  const bool had_run = GENERATE(false, true);
  if (had_run) REQUIRE(error(late, false) == pb::FS_OK);
  REQUIRE(error(late, true) == pb::FS_OK);

  for (uint32_t round = 1; round <= 10; ++round) {
    const bool reconnects = round == 5;
    REQUIRE(error(client.Request(7 + round * kSameSlot, {make}), reconnects) ==
            (round == 1 ? pb::FS_OK : pb::FS_EXIST));
  }
  CHECK(error(late, false) == pb::FS_OK);
  CHECK(client.Run(Lookup("d")).error() == pb::FS_OK);
  CheckSound(group);

  pb::Operation expire;
  expire.mutable_expire_client()->set_client_id(client.id);
  REQUIRE(group.Run({expire}).error() == pb::FS_OK);
  CHECK(Left(group) == 0);
}

TEST_CASE("a denied LOCK that comes again is known as its client's") {
  TestGroup group;
  OldClient client(&group, "c");
  pb::Operation confirm;
  *confirm.mutable_open_confirm()->mutable_stateid() =
      client.Run(client.OpenBy("o", 1, "f")).open().stateid();
  const pb::Stateid open = client.OnFile("f", OldClient::InTurn(confirm, 2)).stateid();
  const auto lock_by = [&](const std::string& owner, uint32_t seqid) {
    pb::Operation lock = OldClient::InTurn(LockNew(open, owner, true, 0, 1), seqid);
    lock.mutable_lock()->mutable_owner()->set_client_id(client.id);
    return client.Request(seqid, {Lookup("f"), lock});
  };
  REQUIRE(group.Apply(lock_by("l", 3)).results(2).error() == pb::FS_OK);
  const pb::SegmentResponse first = group.Apply(lock_by("m", 4));
  REQUIRE(first.results(2).error() == pb::FS_DENIED);
  CHECK(group.Apply(lock_by("m", 4)).DebugString() == first.DebugString());
}

TEST_CASE("a request that ran before all of an xid chose its slot is known again") {
  TestGroup group;
  OldClient client(&group, "c");
  Transaction txn(group.Snapshot());
  const absl::flat_hash_set<uint64_t> nobody;
  const auto mkdir = [&](uint32_t rules, uint32_t xid, const std::string& name) {
    pb::Operation make;
    make.mutable_create()->set_type(pb::DIRECTORY);
    make.mutable_create()->set_name(name);
    ApplyEnvironment environment;
    environment.group = group.group();
    environment.lapsed_clients = &nobody;
    environment.rules = rules;
    pb::SegmentResponse response;
    ApplySegment(txn, environment, client.Request(xid, {make}), &response);
    return response.results(1).error();
  };
  REQUIRE(mkdir(kRulesWholeXids - 1, 0x01000007, "a") == pb::FS_OK);
  REQUIRE(mkdir(kRulesWholeXids - 1, 0x02000007, "b") == pb::FS_OK);
  REQUIRE(mkdir(kRulesWholeXids, 0x03000007, "c") == pb::FS_OK);
  CHECK(mkdir(kRulesWholeXids, 0x01000007, "a") == pb::FS_OK);
  CHECK(mkdir(kRulesWholeXids, 0x02000007, "b") == pb::FS_OK);
  CHECK(mkdir(kRulesWholeXids, 0x04000007, "a") == pb::FS_EXIST);
}

TEST_CASE("requests of owners never touch the results of others in their slot") {
  TestGroup group;
  OldClient client(&group, "c");
  pb::Operation make;
  make.mutable_create()->set_type(pb::DIRECTORY);
  make.mutable_create()->set_name("d");
  const pb::SegmentRequest slow = client.Request(7, {make});
  REQUIRE(group.Apply(slow).results(1).error() == pb::FS_OK);
  for (uint32_t i = 1; i <= 3; ++i) {
    const auto opened =
        group.Apply(client.Request(7 + i * kSameSlot, {client.OpenBy("o", i, "f")}));
    REQUIRE(opened.results(1).error() == pb::FS_OK);
  }
  CHECK(group.Apply(slow).results(1).error() == pb::FS_OK);
}

TEST_CASE("a retry hears that an OPEN in a later segment of its request has run") {
  TestGroup group;
  OldClient client(&group, "c");
  pb::SegmentRequest second = client.Request(7, {client.OpenBy("o", 1, "f")});
  second.set_first_operation_index(2);
  pb::SegmentRequest first = second;
  first.mutable_operations()->RemoveLast();
  first.set_first_operation_index(0);
  first.set_tell_overtaken(true);
  CHECK_FALSE(group.Read(first).overtaken());
  REQUIRE(group.Apply(second).results(1).error() == pb::FS_OK);
  CHECK(group.Read(first).overtaken());
}

TEST_CASE("an owner whose steps may have been lost skips their seqids, and no other owner does") {
  TestGroup group;
  OldClient client(&group, "c");
  pb::Operation confirm;
  *confirm.mutable_open_confirm()->mutable_stateid() =
      client.Run(client.OpenBy("o", 1, "f")).open().stateid();
  const pb::Operation close = Close(client.OnFile("f", OldClient::InTurn(confirm, 2)).stateid());
  CHECK(client.OnFile("f", OldClient::InTurn(close, 5)).error() == pb::FS_BAD_SEQID);

  Transaction new_term(group.Snapshot());
  REQUIRE(TakeEntryOfRaft(new_term, kNewestRules, "").ok());
  group.Damage(keys::StateCounter(), EncodeU64(NextStateId(new_term)));
  CHECK(client.OnFile("f", OldClient::InTurn(close, 1)).error() == pb::FS_BAD_SEQID);
  CHECK(client.OnFile("f", OldClient::InTurn(close, 5)).error() == pb::FS_OK);
  CHECK(client.Run(client.OpenBy("o", 4, "f")).error() == pb::FS_BAD_SEQID);  // a late copy
  CheckSound(group);
}

TEST_CASE("no trace remains of a client's owners") {
  TestGroup group;
  OldClient client(&group, "c");
  const pb::OperationResult opened = client.Run(client.OpenBy("o", 1, "f"));
  REQUIRE(opened.error() == pb::FS_OK);
  CHECK(opened.open().confirm());
  pb::Operation confirm;
  *confirm.mutable_open_confirm()->mutable_stateid() = opened.open().stateid();
  const pb::OperationResult confirmed = client.OnFile("f", OldClient::InTurn(confirm, 2));
  REQUIRE(confirmed.error() == pb::FS_OK);
  pb::Operation lock = LockNew(confirmed.stateid(), "l", true, 0, 10);
  lock.mutable_lock()->mutable_owner()->set_client_id(client.id);
  lock.mutable_sequence()->set_lock_seqid(5);
  const pb::OperationResult locked = client.OnFile("f", OldClient::InTurn(lock, 3));
  REQUIRE(locked.error() == pb::FS_OK);
  CheckSound(group);

  SECTION("a lock-owner goes with its last lock state") {
    const size_t with_locks = Left(group);
    REQUIRE(client.OnFile("f", OldClient::InTurn(Close(confirmed.stateid()), 4)).error() ==
            pb::FS_OK);
    // Two owners, two states and a result, to an owner, its CLOSE and two results.
    CHECK(Left(group) <= with_locks);
    CHECK(group.CountKeys(0, static_cast<uint8_t>(KeyTag::kStateOwner)) == 1);
    CHECK(group.CountKeys(0, static_cast<uint8_t>(KeyTag::kStateOfOwner)) == 0);
    CheckSound(group);
  }
  SECTION("it restarts") {
    OldClient again(&group, "c", 'b', 2);
    CHECK(Left(group) == 1);  // the address it has now
    CheckSound(group);
  }
}

TEST_CASE("open-owners that have nothing open make room for others") {
  TestGroup group;
  OldClient client(&group, "c");
  REQUIRE(client.Run(client.OpenBy("idle", 1, "..")).error() != pb::FS_OK);
  REQUIRE(client.Run(client.OpenBy("busy", 1, "f")).error() == pb::FS_OK);
  // As if it had as many as it may.
  pb::ClientUsageRecord usage;
  std::string value;
  REQUIRE(group.Snapshot()->Get(keys::ClientUsage(client.id), &value));
  REQUIRE(usage.ParseFromString(value));
  usage.set_open_owners(kMaxOpenOwnersPerClient);
  group.Damage(keys::ClientUsage(client.id), usage.SerializeAsString());

  CHECK(client.Run(client.OpenBy("new", 1, "g")).error() == pb::FS_RESOURCE);
  group.AdvanceMs(10 * 60 * 1000);
  CHECK(client.Run(client.OpenBy("new", 1, "g")).error() == pb::FS_OK);
  CHECK(client.Run(client.OpenBy("newer", 1, "h")).error() == pb::FS_RESOURCE);
}

TEST_CASE("an OPEN of NFSv4.0 tells an exceeded quota from a full table of opens") {
  TestGroup group;
  OldClient client(&group, "c");
  pb::SegmentRequest limit;
  limit.set_group(group.group());
  limit.set_fs_id(kFs);
  limit.add_operations()->mutable_put_quota()->mutable_record()->mutable_limit()->set_files(2);
  REQUIRE(group.Apply(limit).results(0).error() == pb::FS_OK);
  REQUIRE(client.Run(client.OpenBy("first", 1, "f")).error() == pb::FS_OK);
  CHECK(client.Run(client.OpenBy("second", 1, "g")).error() == pb::FS_DQUOT);
  CheckSound(group);

  group.SetUsage(client.id, kMaxStatesPerClient, 0);
  CHECK(client.Run(client.OpenBy("third", 1, "f")).error() == pb::FS_RESOURCE);
}

TEST_CASE("a client with thousands of owners is removed in several entries") {
  TestGroup group;
  OldClient client(&group, "c");
  constexpr int kOwners = 2'500;
  for (int i = 0; i < kOwners; ++i) {
    REQUIRE(client.Run(client.OpenBy("o" + std::to_string(i), 1, "f")).error() == pb::FS_OK);
  }
  pb::Operation expire;
  expire.mutable_expire_client()->set_client_id(client.id);
  REQUIRE(group.Run({expire}).error() == pb::FS_OK);
  CheckSound(group);
  pb::Operation purge;
  purge.mutable_purge_orphans()->set_max_extents(100);
  int rounds = 0;
  while (Left(group) > 0 && ++rounds < 100) (void)group.Run({purge});
  CHECK(Left(group) == 0);
  CHECK(rounds > 0);
  CheckSound(group);
}

TEST_CASE("a client of one minor version does not exist for the other") {
  TestGroup group;
  pb::Operation set;
  set.mutable_set_client_id()->set_owner_id("old");
  set.mutable_set_client_id()->set_address(std::string(16, 'a'));
  const pb::ExchangeIdResult old = group.Run({set}).exchange_id();
  CHECK(group.Run({CreateSession(old.client_id(), 0)}).error() == pb::FS_STALE_CLIENTID);
  pb::Operation destroy;
  destroy.mutable_destroy_client_id()->set_client_id(old.client_id());
  CHECK(group.Run({destroy}).error() == pb::FS_STALE_CLIENTID);
  pb::Operation confirm;
  confirm.mutable_confirm_client_id()->set_client_id(old.client_id());
  confirm.mutable_confirm_client_id()->set_verifier(old.verifier());
  CHECK(group.Run({confirm}).error() == pb::FS_OK);
  CheckSound(group);

  OldClient client(&group, "c", 'b');
  TestClient other(&group, "new");
  client.id = other.id();
  CHECK(client.Run(client.OpenBy("o", 1, "f")).error() == pb::FS_STALE_CLIENTID);
  CheckSound(group);
}

// Its results are not kept, so nothing would tell the next entry what has run.
TEST_CASE("a request from an address without clients runs once, however full its entry is") {
  TestGroup group;
  OldClient client(&group, "c");
  pb::Operation make;
  make.mutable_create()->set_type(pb::DIRECTORY);
  make.mutable_create()->set_name("d");
  REQUIRE(client.Run(make).error() == pb::FS_OK);
  pb::SegmentRequest before = client.Request(500, {Lookup("d")});
  pb::SegmentRequest request = client.Request(501, {Remove("d"), PutRoot(), GetFile()});
  request.mutable_slot()->set_session_id(std::string(16, 'z'));
  for (pb::SegmentRequest* each : {&before, &request}) each->set_group(group.group());
  const absl::flat_hash_set<uint64_t> nobody;
  int postponed = 0;
  for (uint64_t rows = 1; rows < 60; ++rows) {
    INFO(rows << " rows");
    Transaction txn(group.Snapshot());
    const auto apply = [&](uint64_t limit, std::vector<const pb::SegmentRequest*> segments) {
      ApplyEnvironment environment;
      environment.group = group.group();
      environment.lapsed_clients = &nobody;
      environment.rules = kNewestRules;
      environment.entry_rows = limit;
      pb::SegmentResponse last;
      for (const pb::SegmentRequest* segment : segments) {
        last.Clear();
        ApplySegment(txn, environment, *segment, &last);
      }
      return last;
    };
    pb::SegmentResponse response = apply(rows, {&before, &request});
    if (response.results_size() == 0) {
      ++postponed;
      response = apply(kEntryRows, {&request});
    }
    REQUIRE(response.results_size() == 4);
    for (const pb::OperationResult& result : response.results()) CHECK(result.error() == pb::FS_OK);
  }
  CHECK(postponed > 0);
}

TEST_CASE("an OPEN for which the disks have no room is counted") {
  TestGroup group;
  OldClient client(&group, "c");
  pb::SegmentRequest request = client.Request(1, {client.OpenBy("o", 1, "f")});
  const pb::SegmentRequest as_sent = request;
  RefuseGrowth(group.Snapshot(), kNewestRules, &request);
  CHECK(group.Apply(request).results().rbegin()->error() == pb::FS_NOSPC);
  CHECK(group.Apply(as_sent).results().rbegin()->error() == pb::FS_NOSPC);  // a late copy
  CHECK(client.Run(client.OpenBy("o", 1, "f")).error() == pb::FS_NOSPC);    // by its owner's count
  CHECK(client.Run(client.OpenBy("o", 2, "f")).error() == pb::FS_OK);
  CheckSound(group);
}

}  // namespace
}  // namespace openefs::metadata::testing
