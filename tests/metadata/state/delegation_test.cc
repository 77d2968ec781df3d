// Read delegations: who gets one, what recalls it, and what becomes of one that is not given back.
#include <catch2/catch.hpp>
#include <functional>

#include "metadata/fsck/check.h"
#include "metadata/schema/keys.h"
#include "metadata/state/limits.h"
#include "proto/records.pb.h"
#include "tests/metadata/state/data_operations.h"
#include "tests/metadata/state/test_group.h"

namespace openefs::metadata::testing {
namespace {

constexpr uint32_t kRead = 1;
constexpr uint32_t kWrite = 2;
constexpr uint32_t kLeaseMs = 60'000;

// For reading, by a client that can be called back and says what it wants.
pb::Operation Ask(const std::string& name, const std::string& owner = "o") {
  pb::Operation operation = Open(name, kRead, owner);
  operation.mutable_open()->set_delegate_for_ms(kLeaseMs);
  operation.mutable_open()->set_wants_delegation(true);
  return operation;
}

pb::Operation Return(const pb::Stateid& stateid) {
  pb::Operation operation;
  *operation.mutable_deleg_return()->mutable_stateid() = stateid;
  return operation;
}

pb::Operation SetMode(uint32_t mode) {
  pb::Operation operation;
  operation.mutable_set_attr()->mutable_change()->set_mode(mode);
  return operation;
}

pb::Operation Truncate() {
  pb::Operation operation;
  operation.mutable_set_attr()->mutable_change()->set_size(0);
  return operation;
}

pb::Operation Write(const std::string& data) {
  pb::Operation operation;
  operation.mutable_write_commit()->set_length(static_cast<uint32_t>(data.size()));
  operation.mutable_write_commit()->set_inline_data(data);
  return operation;
}

pb::Operation SaveFile() {
  pb::Operation operation;
  operation.mutable_save_file();
  return operation;
}

pb::Operation Rename(const std::string& from, const std::string& to) {
  pb::Operation operation;
  operation.mutable_rename()->set_old_name(from);
  operation.mutable_rename()->set_new_name(to);
  return operation;
}

pb::Operation Link(const std::string& name) {
  pb::Operation operation;
  operation.mutable_link()->set_new_name(name);
  return operation;
}

// A client with a delegation of "f", another one, and more if need be.
struct Fixture {
  Fixture() {
    const pb::Stateid open = other.MustOpen("f");
    REQUIRE(other.Last({Lookup("f"), GetFile()}).error() == pb::FS_OK);
    file = other.Last({Lookup("f"), GetFile()}).file();
    REQUIRE(other.Last({PutFile(file), Close(open)}).error() == pb::FS_OK);
  }
  ~Fixture() {
    for (const std::string& problem : CheckStore(*group.Snapshot()).problems) FAIL_CHECK(problem);
  }

  pb::OpenResult Opened(TestClient& client, pb::Operation open) {
    const pb::OperationResult result = client.Last({std::move(open)});
    REQUIRE(result.error() == pb::FS_OK);
    return result.open();
  }
  // Opens the file, and closes it again: what stays is the delegation.
  pb::Stateid MustGet(TestClient& client) {
    const pb::OpenResult open = Opened(client, Ask("f"));
    REQUIRE(open.has_delegation());
    REQUIRE(client.Last({PutFile(file), Close(open.stateid())}).error() == pb::FS_OK);
    return open.delegation();
  }
  pb::RecallsResult Recalls(uint64_t after_ms = 0, uint64_t after_id = 0) {
    pb::SegmentRequest request;
    pb::ListRecalls* list = request.add_operations()->mutable_list_recalls();
    list->set_after_ms(after_ms);
    list->set_after_id(after_id);
    return group.Read(request).results(0).recalls();
  }
  pb::SessionInfo Info(const TestClient& client) {
    pb::SegmentRequest request;
    request.add_operations()->mutable_get_session()->set_session_id(client.session());
    return group.Read(request).results(0).session();
  }

  TestGroup group;
  TestClient holder{&group, "holder"};
  TestClient other{&group, "other"};
  pb::FileRef file;
};

TEST_CASE("a client that reads gets a delegation, and reads by it") {
  Fixture f;
  const pb::Stateid stateid = f.MustGet(f.holder);
  CHECK(f.Info(f.holder).delegations() == 1);
  CHECK(f.holder.Last({PutFile(f.file), Read(stateid)}).error() == pb::FS_OK);
  CHECK(f.other.Last({PutFile(f.file), Read(stateid)}).error() == pb::FS_BAD_STATEID);
  pb::Operation write = Write("x");
  *write.mutable_write_commit()->mutable_stateid() = stateid;
  CHECK(f.holder.Last({PutFile(f.file), write}).error() == pb::FS_OPENMODE);
  CHECK(f.holder.Last({PutFile(f.file), LockNew(stateid, "p", false, 0, 1)}).error() ==
        pb::FS_BAD_STATEID);
  CHECK(f.holder.Last({PutFile(f.file), Return(stateid)}).error() == pb::FS_OK);
  CHECK(f.holder.Last({PutFile(f.file), Read(stateid)}).error() == pb::FS_BAD_STATEID);
  CHECK(f.Info(f.holder).delegations() == 0);
}

TEST_CASE("an OPEN that comes again has the same delegation, a lost DELEGRETURN may come again") {
  Fixture f;
  const pb::SegmentResponse first = f.holder.Run({Ask("f")});
  CHECK(first.results(1).open().has_delegation());
  CHECK(f.holder.Repeat().SerializeAsString() == first.SerializeAsString());
  // Through a front-end that cannot call the client.
  pb::SegmentRequest copy = f.holder.Next({Ask("f", "p")});
  const pb::SegmentResponse once = f.group.Apply(copy);
  copy.mutable_operations(1)->mutable_open()->clear_delegate_for_ms();
  copy.mutable_operations(1)->mutable_open()->clear_wants_delegation();
  CHECK(f.group.Apply(copy).SerializeAsString() == once.SerializeAsString());

  const pb::Stateid stateid = first.results(1).open().delegation();
  CHECK(f.holder.Last({PutFile(f.file), Return(stateid)}).error() == pb::FS_OK);
  CHECK(f.holder.Repeat().results(2).error() == pb::FS_OK);
  CHECK(f.holder.Last({PutFile(f.file), Return(stateid)}).error() == pb::FS_BAD_STATEID);
}

TEST_CASE("nobody gets a delegation of a file that is locked under an open for reading") {
  Fixture f;
  f.other.MustOpen("f", kRead);
  const pb::Stateid both = f.other.MustOpen("f", kRead | kWrite);
  REQUIRE(f.other.Last({PutFile(f.file), LockNew(both, "p", true, 0, 1)}).error() == pb::FS_OK);
  REQUIRE(f.other.Last({PutFile(f.file), Downgrade(both, kRead)}).error() == pb::FS_OK);
  CHECK_FALSE(f.Opened(f.holder, Ask("f")).has_delegation());
}

TEST_CASE("nobody gets a delegation of a file that somebody writes, or that was just changed") {
  Fixture f;
  const auto gets = [&](pb::Operation open) {
    const pb::OpenResult result = f.Opened(f.holder, std::move(open));
    REQUIRE(f.holder.Last({PutFile(f.file), Close(result.stateid())}).error() == pb::FS_OK);
    if (!result.has_delegation()) return false;
    REQUIRE(f.holder.Last({PutFile(f.file), Return(result.delegation())}).error() == pb::FS_OK);
    return true;
  };
  CHECK(gets(Ask("f")));
  pb::Operation unasked = Ask("f");
  unasked.mutable_open()->set_wants_delegation(false);
  CHECK_FALSE(gets(unasked));  // it was made a moment ago
  f.group.AdvanceMs(kLeaseMs + 1'000);
  CHECK(gets(unasked));
  pb::Operation uncalled = Ask("f");
  uncalled.mutable_open()->clear_delegate_for_ms();
  CHECK_FALSE(gets(uncalled));
  pb::Operation writes = Ask("f");
  writes.mutable_open()->set_share_access(kRead | kWrite);
  CHECK_FALSE(gets(writes));

  for (TestClient* writer : {&f.other, &f.holder}) {
    const pb::Stateid open = writer->MustOpen("f", kWrite, "writer", 0, false);
    CHECK_FALSE(gets(Ask("f")));
    REQUIRE(writer->Last({PutFile(f.file), Close(open)}).error() == pb::FS_OK);
    CHECK(gets(Ask("f")));
  }
  const pb::Stateid reader = f.other.MustOpen("f", kRead, "reader", 0, false);
  CHECK(gets(Ask("f")));
  REQUIRE(f.other.Last({PutFile(f.file), Close(reader)}).error() == pb::FS_OK);
}

TEST_CASE("whatever another client changes of the file recalls the delegation first") {
  struct Change {
    const char* what;
    std::function<std::vector<pb::Operation>()> operations;
  };
  pb::Operation truncating = Open("f", kRead, "o", pb::Open::UNCHECKED);
  truncating.mutable_open()->mutable_attributes()->set_size(0);
  const std::vector<Change> changes = {
      {"OPEN to write", [] { return std::vector{Open("f", kWrite, "o")}; }},
      {"OPEN that truncates", [&] { return std::vector{truncating}; }},
      {"OPEN that denies reading",
       [] { return std::vector{Open("f", kRead, "o", pb::Open::NO_CREATE, kRead)}; }},
      {"SETATTR",
       [] {
         return std::vector{Lookup("f"), SetMode(0600)};
       }},
      {"SETATTR of the size",
       [] {
         return std::vector{Lookup("f"), Truncate()};
       }},
      {"WRITE",
       [] {
         return std::vector{Lookup("f"), Write("x")};
       }},
      {"REMOVE", [] { return std::vector{Remove("f")}; }},
      {"LINK",
       [] {
         return std::vector{Lookup("f"), SaveFile(), PutRoot(), Link("g")};
       }},
      {"RENAME",
       [] {
         return std::vector{SaveFile(), Rename("f", "g")};
       }},
      {"RENAME over it",
       [] {
         return std::vector{SaveFile(), Rename("e", "f")};
       }},
  };
  for (const Change& change : changes) {
    INFO(change.what);
    Fixture f;
    f.other.MustOpen("e");
    const pb::Stateid stateid = f.MustGet(f.holder);
    REQUIRE(f.other.Last(change.operations()).error() == pb::FS_DELAY);
    // Nothing else has happened, and it is not recalled twice.
    const pb::RecallsResult recalls = f.Recalls();
    REQUIRE(recalls.recalls_size() == 1);
    CHECK(recalls.recalls(0).client_id() == f.holder.id());
    CHECK(recalls.recalls(0).stateid().SerializeAsString() == stateid.SerializeAsString());
    CHECK(recalls.recalls(0).file().inode() == f.file.inode());
    REQUIRE(f.other.Last(change.operations()).error() == pb::FS_DELAY);
    CHECK(f.Recalls().recalls_size() == 1);
    // The file can be read all the same, and nobody gets a delegation now.
    const pb::OpenResult open = f.Opened(f.holder, Ask("f"));
    CHECK_FALSE(open.has_delegation());
    CHECK(f.holder.Last({PutFile(f.file), Close(open.stateid())}).error() == pb::FS_OK);

    CHECK(f.holder.Last({PutFile(f.file), Return(stateid)}).error() == pb::FS_OK);
    CHECK(f.Recalls().recalls_size() == 0);
    CHECK(f.other.Last(change.operations()).error() == pb::FS_OK);
  }
}

TEST_CASE("reading recalls nothing, and neither does what the holder changes itself") {
  Fixture f;
  const pb::Stateid stateid = f.MustGet(f.holder);
  CHECK(f.other.Last({Open("f", kRead, "o")}).error() == pb::FS_OK);
  CHECK(f.holder.Last({Lookup("f"), SetMode(0644)}).error() == pb::FS_OK);
  CHECK(f.holder.Last({Open("f", kWrite, "o")}).error() == pb::FS_OK);
  CHECK(f.holder.Last({Lookup("f"), Write("x")}).error() == pb::FS_OK);
  CHECK(f.Recalls().recalls_size() == 0);
  // With the last name goes what it has open by the delegation alone: it has to open that first.
  CHECK(f.holder.Last({Remove("f")}).error() == pb::FS_DELAY);
  CHECK(f.Recalls().recalls_size() == 1);
  pb::Operation claim = Open("", kRead, "local");
  claim.mutable_open()->set_claim(pb::Open::CURRENT_FILE);
  *claim.mutable_open()->mutable_delegation() = stateid;
  const pb::OperationResult claimed = f.holder.Last({PutFile(f.file), claim});
  REQUIRE(claimed.error() == pb::FS_OK);
  CHECK(f.holder.Last({PutFile(f.file), Return(stateid)}).error() == pb::FS_OK);
  CHECK(f.holder.Last({Remove("f")}).error() == pb::FS_OK);
  CHECK(f.holder.Last({PutFile(f.file), Read(claimed.open().stateid())}).error() == pb::FS_OK);
}

TEST_CASE("a client opens by its delegation what it has open, whatever the mode is now") {
  Fixture f;
  TestClient user(&f.group, "user", 1, 1000);
  user.MustOpen("mine", kRead);
  const pb::OpenResult open = f.Opened(user, Ask("mine"));
  REQUIRE(open.has_delegation());
  REQUIRE(user.Last({Lookup("mine"), SetMode(0)}).error() == pb::FS_OK);
  CHECK(user.Last({Open("mine", kRead, "local")}).error() == pb::FS_ACCESS);
  pb::Operation claim = Open("mine", kRead, "local");
  *claim.mutable_open()->mutable_delegation() = open.delegation();
  CHECK(user.Last({claim}).error() == pb::FS_OK);
  *claim.mutable_open()->mutable_delegation() = open.stateid();
  CHECK(user.Last({claim}).error() == pb::FS_BAD_STATEID);
}

TEST_CASE("a delegation that is not given back within a lease is revoked") {
  Fixture f;
  const pb::Stateid stateid = f.MustGet(f.holder);
  REQUIRE(f.other.Last({Open("f", kWrite, "o")}).error() == pb::FS_DELAY);
  f.group.AdvanceMs(kLeaseMs - 1);
  CHECK(f.other.Last({Open("f", kWrite, "o")}).error() == pb::FS_DELAY);
  CHECK(f.Recalls().recalls_size() == 1);
  f.group.AdvanceMs(1);
  CHECK(f.other.Last({Open("f", kWrite, "o")}).error() == pb::FS_OK);
  CHECK(f.Recalls().recalls_size() == 0);

  // The client hears of it, and takes leave.
  CHECK(f.Info(f.holder).revoked_delegations() == 1);
  CHECK(f.holder.Last({PutFile(f.file), Read(stateid)}).error() == pb::FS_DELEG_REVOKED);
  CHECK(f.holder.Last({PutFile(f.file), Return(stateid)}).error() == pb::FS_DELEG_REVOKED);
  pb::Operation test;
  *test.mutable_test_stateid()->add_stateids() = stateid;
  CHECK(f.holder.Last({test}).test_stateid().errors(0) == pb::FS_DELEG_REVOKED);
  pb::Operation free;
  *free.mutable_free_stateid()->mutable_stateid() = stateid;
  CHECK(f.holder.Last({free}).error() == pb::FS_OK);
  CHECK(f.holder.Last({free}).error() == pb::FS_BAD_STATEID);
  CHECK(f.Info(f.holder).revoked_delegations() == 0);
}

TEST_CASE("one that is held cannot be freed, and its client cannot go") {
  Fixture f;
  const pb::Stateid stateid = f.MustGet(f.holder);
  pb::Operation free;
  *free.mutable_free_stateid()->mutable_stateid() = stateid;
  CHECK(f.holder.Last({free}).error() == pb::FS_LOCKS_HELD);
  REQUIRE(f.group.Run({DestroySession(f.holder.session())}).error() == pb::FS_OK);
  pb::Operation destroy;
  destroy.mutable_destroy_client_id()->set_client_id(f.holder.id());
  CHECK(f.group.Run({destroy}).error() == pb::FS_CLIENTID_BUSY);
}

TEST_CASE("a holder whose lease ran out is in nobody's way") {
  Fixture f;
  const pb::Stateid stateid = f.MustGet(f.holder);
  f.group.lapsed = {f.holder.id()};
  CHECK(f.other.Last({Remove("f")}).error() == pb::FS_DELAY);  // it is revoked
  CHECK(f.other.Last({Remove("f")}).error() == pb::FS_OK);
  f.group.lapsed = {};
  CHECK(f.holder.Last({PutFile(f.file), Read(stateid)}).error() != pb::FS_OK);
  CHECK(f.Info(f.holder).revoked_delegations() == 1);
}

TEST_CASE("a holder cannot take a new delegation before whoever waits has come again") {
  Fixture f;
  const pb::Stateid stateid = f.MustGet(f.holder);
  REQUIRE(f.other.Last({Lookup("f"), SetMode(0600)}).error() == pb::FS_DELAY);
  REQUIRE(f.holder.Last({PutFile(f.file), Return(stateid)}).error() == pb::FS_OK);
  CHECK_FALSE(f.Opened(f.holder, Ask("f")).has_delegation());
  f.group.AdvanceMs(2 * kLeaseMs - 1);
  CHECK_FALSE(f.Opened(f.holder, Ask("f")).has_delegation());
  f.group.AdvanceMs(1);
  CHECK(f.Opened(f.holder, Ask("f")).has_delegation());
}

TEST_CASE("all delegations of a file are recalled together, also the caller's own") {
  Fixture f;
  const pb::Stateid first = f.MustGet(f.holder);
  const pb::Stateid second = f.MustGet(f.other);
  CHECK(f.other.Last({Lookup("f"), SetMode(0600)}).error() == pb::FS_DELAY);
  CHECK(f.Recalls().recalls_size() == 2);
  REQUIRE(f.holder.Last({PutFile(f.file), Return(first)}).error() == pb::FS_OK);
  CHECK(f.other.Last({Lookup("f"), SetMode(0600)}).error() == pb::FS_OK);  // only its own is left
  CHECK(f.other.Last({PutFile(f.file), Return(second)}).error() == pb::FS_OK);
}

TEST_CASE("delegations go with their client") {
  Fixture f;
  f.MustGet(f.holder);
  pb::Operation expire;
  expire.mutable_expire_client()->set_client_id(f.holder.id());
  REQUIRE(f.group.Run({expire}).error() == pb::FS_OK);
  CHECK(f.group.CountKeys(0, static_cast<uint8_t>(KeyTag::kDelegation)) == 0);
  CHECK(f.other.Last({Remove("f")}).error() == pb::FS_OK);
}

TEST_CASE("a file has so many delegations, and its recall is one entry") {
  Fixture f;
  std::vector<std::unique_ptr<TestClient>> clients;
  for (uint32_t i = 0; i < kMaxDelegationsPerFile; ++i) {
    clients.push_back(std::make_unique<TestClient>(&f.group, "c" + std::to_string(i)));
    f.MustGet(*clients.back());
  }
  CHECK_FALSE(f.Opened(f.holder, Ask("f")).has_delegation());
  CHECK(f.other.Last({Lookup("f"), SetMode(0600)}).error() == pb::FS_DELAY);
  CHECK(f.group.entries == 1);
  const pb::RecallsResult all = f.Recalls();
  REQUIRE(all.recalls_size() == static_cast<int>(kMaxDelegationsPerFile));
  const pb::RecallsResult::Recall& middle = all.recalls(99);
  CHECK(f.Recalls(middle.until_ms(), middle.id()).recalls_size() == all.recalls_size() - 100);

  f.group.AdvanceMs(kLeaseMs);
  CHECK(f.other.Last({Lookup("f"), SetMode(0600)}).error() == pb::FS_OK);
  CHECK(f.group.entries == 1);
}

TEST_CASE("a client has so many delegations") {
  Fixture f;
  f.MustGet(f.holder);
  const std::string key = keys::ClientDelegations(f.holder.id());
  pb::ClientDelegationsRecord counted;
  counted.set_held(1);
  const std::string is = counted.SerializeAsString();
  counted.set_held(kMaxDelegationsPerClient);
  f.group.Damage(key, counted.SerializeAsString());
  f.other.MustOpen("g");
  const pb::OperationResult more = f.holder.Last({Ask("g")});
  CHECK(more.error() == pb::FS_OK);
  CHECK_FALSE(more.open().has_delegation());
  f.group.Damage(key, is);
}

TEST_CASE("the checker sees every row of a delegation that is missing") {
  Fixture f;
  f.MustGet(f.holder);
  REQUIRE(f.other.Last({Lookup("f"), SetMode(0600)}).error() == pb::FS_DELAY);
  int rows = 0;
  for (const auto& [key, value] : f.group.Contents()) {
    const auto tag = static_cast<KeyTag>(key.at(8));
    const bool is_ours = tag == KeyTag::kDelegationByFile ||
                         (tag >= KeyTag::kDelegation && tag <= KeyTag::kDelegationTotals);
    if (!is_ours) continue;
    ++rows;
    INFO("tag " << static_cast<int>(tag));
    f.group.Damage(key, std::nullopt);
    CHECK_FALSE(CheckStore(*f.group.Snapshot()).problems.empty());
    f.group.Damage(key, value);
  }
  CHECK(rows == 6);
}

TEST_CASE("every front-end calls a session's client in a slot of its own") {
  Fixture f;
  pb::Operation share;
  share.mutable_share_session()->set_session_id(f.holder.session());
  CHECK_FALSE(f.group.Run({share}).has_callback_slot());
  share.mutable_share_session()->set_callbacks(true);
  CHECK(f.group.Run({share}).callback_slot() == 1);
  CHECK(f.group.Run({share}).callback_slot() == 2);
}

}  // namespace
}  // namespace openefs::metadata::testing
