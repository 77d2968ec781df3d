// A file without a name is stale to every client that does not hold it, whatever keeps its rows.
#include <catch2/catch.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "google/protobuf/text_format.h"
#include "metadata/contract/inode_leases.h"
#include "metadata/contract/stateid.h"
#include "metadata/fsck/check.h"
#include "metadata/schema/keys.h"
#include "metadata/schema/quotas.h"
#include "metadata/state/delegation_table.h"
#include "metadata/state/orphans.h"
#include "tests/metadata/state/data_operations.h"
#include "tests/metadata/state/test_group.h"

namespace openefs::metadata::testing {
namespace {

constexpr uint32_t kRecallMs = 60'000;
constexpr uint32_t kRulesOfRelease = kRulesStaleOrphans - 1;

pb::Operation OperationOfText(const std::string& text) {
  pb::Operation operation;
  REQUIRE(google::protobuf::TextFormat::ParseFromString(text, &operation));
  return operation;
}

// File "f" has data. The reader knows its handle and does not have it open.
struct Removal {
  explicit Removal(uint32_t rules = kNewestRules) : group(kFirstNamespaceGroup, rules) {
    const pb::Stateid open = reader.MustOpen("f");
    file = reader.Last({Lookup("f"), GetFile()}).file();
    REQUIRE(reader.Last({PutFile(file), Write(open, "data"), Close(open)}).error() == pb::FS_OK);
  }

  void RemoveBy(TestClient& client) { REQUIRE(client.Last({Remove("f")}).error() == pb::FS_OK); }
  pb::FsError On(TestClient& client, const pb::Operation& operation) const {
    return client.Last({PutFile(file), operation}).error();
  }
  pb::OperationResult Job(const std::string& text) {
    pb::SegmentRequest request;
    request.set_fs_id(kFs);
    *request.add_operations() = OperationOfText(text);
    pb::OperationResult result = group.Apply(request).results(0);
    REQUIRE(result.error() == pb::FS_OK);
    return result;
  }
  void Evict(const TestClient& client) {
    Job(absl::StrCat("expire_client { client_id: ", client.id(), " }"));
  }
  void Upgrade() { Job(absl::StrCat("raise_rules { version: ", kNewestRules, " }")); }
  bool Exists() {
    for (const std::string& problem : CheckStore(*group.Snapshot()).problems) FAIL_CHECK(problem);
    return group.CountKeys(kFs, static_cast<uint8_t>(KeyTag::kInode)) == 2;  // with the root
  }

  // The holder ignores the recall.
  pb::Stateid RemoveUnderDelegation() {
    pb::Operation ask = Open("f", 1, "o");
    ask.mutable_open()->set_delegate_for_ms(kRecallMs);
    ask.mutable_open()->set_wants_delegation(true);
    const pb::OpenResult opened = holder.Last({ask}).open();
    REQUIRE(opened.has_delegation());
    REQUIRE(On(holder, Close(opened.stateid())) == pb::FS_OK);
    REQUIRE(remover.Last({Remove("f")}).error() == pb::FS_DELAY);
    group.AdvanceMs(kRecallMs);
    RemoveBy(remover);
    return opened.delegation();
  }

  // As a front-end of release 0.2.0 that leases the file, asks to open files for the holder, and
  // dies. Returns whether it got that right.
  bool LoseFrontEnd() {
    const uint64_t id = Job("change_leases {}").leases().holder();
    const pb::LeasesResult granted =
        Job(absl::StrCat("change_leases { holder: ", id, " sequence: 1 wanted_blocks: 0 ",
                         "wanted_clients { client_id: ", holder.id(), " number: 1 } }"))
            .leases();
    REQUIRE(DecodeInodeSet(granted.blocks(0).inodes())[PlaceInBlock(file.inode())]);
    Job(absl::StrCat("expire_leases { fs_id: ", kFs, " holder: ", id, " term: 1 }"));
    return !granted.clients().empty();
  }

  TestGroup group;
  TestClient reader{&group, "reader"};
  TestClient remover{&group, "remover"};
  TestClient holder{&group, "holder"};
  pb::FileRef file;
};

void RequireStaleToReader(Removal& test) {
  for (const char* text :
       {"get_attr {}", "access { mask: 1 }", "read_plan { count: 1 }", "seek {}",
        "write_commit { length: 1 inline_data: 'x' }", "set_attr { change { size: 0 } }",
        "allocate { length: 1 }", "deallocate { length: 1 }", "get_xattr { name: 'a' }",
        "set_xattr { name: 'a' }", "list_xattrs {}", "remove_xattr { name: 'a' }",
        "lock_test { range { length: 1 } }", "open { claim: CURRENT_FILE share_access: 1 }",
        "open { claim: CURRENT_FILE share_access: 2 }"}) {
    INFO(text);
    // Without a PUTFH in the segment, as behind an operation that ends its run.
    pb::SegmentRequest request = test.reader.Next({OperationOfText(text)});
    request.mutable_operations()->DeleteSubrange(0, 1);
    *request.mutable_registers()->mutable_current() = test.file;
    CHECK(pb::FsError_Name(test.group.Apply(request).results(0).error()) == "FS_STALE");
  }
  CHECK(test.reader.Last({PutFile(test.file)}).error() == pb::FS_STALE);
}

TEST_CASE("orphans: every operation finds one stale, whatever keeps it") {
  const std::map<std::string, std::function<void(Removal&)>> causes = {
      {"another client has it open",
       [](Removal& test) {
         test.holder.MustOpen("f");
         test.RemoveBy(test.remover);
       }},
      {"its remover was evicted",
       [](Removal& test) {
         test.remover.MustOpen("f");
         test.RemoveBy(test.remover);
         test.Evict(test.remover);
       }},
      {"its remover has rebooted",
       [](Removal& test) {
         test.remover.MustOpen("f");
         test.RemoveBy(test.remover);
         const TestClient rebooted(&test.group, "remover", 2);
       }},
      {"release 0.2.0 has revoked a delegation",
       [](Removal& test) { test.RemoveUnderDelegation(); }},
      {"release 0.2.0 has lost a front-end", [](Removal& test) {
         REQUIRE(test.LoseFrontEnd());
         test.RemoveBy(test.remover);
       }}};
  for (const auto& [cause, arrange] : causes) {
    INFO(cause);
    Removal test(cause.starts_with("release") ? kRulesOfRelease : kNewestRules);
    arrange(test);
    test.Upgrade();
    RequireStaleToReader(test);
    CHECK(test.Exists());
  }
}

TEST_CASE("orphans: a holder goes on using one, and only its remover opens it again") {
  Removal test;
  const pb::Stateid held = test.holder.MustOpen("f");
  const pb::Stateid own = test.remover.MustOpen("f");
  test.RemoveBy(test.remover);
  CHECK(test.On(test.holder, OpenCurrent(3, "o")) == pb::FS_STALE);
  for (const pb::Operation& use : {Write(held, "more"), Read(held), OperationOfText("get_attr {}"),
                                   LockNew(held, "l", true, 0, 1)}) {
    CHECK(test.On(test.holder, use) == pb::FS_OK);
  }
  const pb::OperationResult again = test.remover.Last({PutFile(test.file), OpenCurrent(1, "p")});
  REQUIRE(again.error() == pb::FS_OK);
  CHECK(test.On(test.remover, Close(again.open().stateid())) == pb::FS_OK);
  CHECK(test.On(test.remover, Close(own)) == pb::FS_OK);
  CHECK(test.On(test.remover, OpenCurrent(1, "p")) == pb::FS_STALE);
  CHECK(test.On(test.holder, Close(held)) == pb::FS_OK);
  CHECK_FALSE(test.Exists());
}

TEST_CASE("orphans: a request that names no client finds one only while it is open") {
  Removal test;
  test.remover.MustOpen("f");
  test.RemoveBy(test.remover);
  CHECK(test.group.Run({PutFile(test.file)}).error() == pb::FS_OK);
  test.Evict(test.remover);
  CHECK(test.group.Run({PutFile(test.file)}).error() == pb::FS_STALE);
  CHECK(test.Exists());
}

TEST_CASE("orphans: none is kept for a client that has not removed it") {
  Removal test;
  SECTION("an evicted holder") {
    test.holder.MustOpen("f");
    test.RemoveBy(test.remover);
    test.Evict(test.holder);
  }
  SECTION("a revoked delegation") { test.RemoveUnderDelegation(); }
  SECTION("a dead front-end") {
    CHECK_FALSE(test.LoseFrontEnd());
    test.RemoveBy(test.remover);
  }
  CHECK_FALSE(test.Exists());
}

TEST_CASE("orphans: a kept one is listed, and is for the same boot of its remover alone") {
  Removal test;
  test.remover.MustOpen("f");
  test.RemoveBy(test.remover);
  const auto kept = [&] { return test.Job("list_holdings { kind: KEPT limit: 9 }").holdings(); };
  CHECK(kept().holdings().empty());
  test.Evict(test.remover);
  REQUIRE(kept().holdings_size() == 1);
  CHECK(kept().holdings(0).file().inode() == test.file.inode());
  CHECK(kept().holdings(0).client_id() == test.remover.id());

  TestClient rebooted(&test.group, "remover", 2);
  CHECK(test.On(rebooted, OpenCurrent(3, "o")) == pb::FS_STALE);
  TestClient again(&test.group, "remover", 1);
  for (const char* owner : {"o", "p"}) CHECK(test.On(again, OpenCurrent(3, owner)) == pb::FS_OK);
  CHECK(kept().holdings().empty());
  CHECK(test.Exists());
}

TEST_CASE("orphans: a kept one counts against its quotas for as long as another has it open") {
  Removal test;
  test.remover.MustOpen("f");
  const pb::Stateid open = test.holder.MustOpen("f");
  test.RemoveBy(test.remover);
  test.Evict(test.remover);
  const auto charged_files = [&] {
    Inode inode;
    REQUIRE(FindInode(Transaction(test.group.Snapshot()), test.file.fs_id(), test.file.inode(),
                      &inode));
    return QuotaShareOf(inode.record).files;
  };
  CHECK(charged_files() == 1);
  REQUIRE(test.On(test.holder, Close(open)) == pb::FS_OK);
  CHECK(charged_files() == 0);
  TestClient again(&test.group, "remover", 1);
  CHECK(test.On(again, OpenCurrent(3, "o")) == pb::FS_OK);
  CHECK(charged_files() == 1);
}

TEST_CASE("orphans: a kept one gives way to full disks, once its remover has had time to return") {
  Removal test;
  test.remover.MustOpen("f");
  test.RemoveBy(test.remover);
  test.Evict(test.remover);
  const std::string urgent = "purge_orphans { max_extents: 9 needs_space: true }";
  test.Job(urgent);
  test.group.AdvanceMs(kKeepOrphansBrieflyMs);
  test.Job("purge_orphans { max_extents: 9 }");
  CHECK(test.Exists());
  test.Job(urgent);
  CHECK_FALSE(test.Exists());
}

TEST_CASE("orphans: a revoked delegation ends when its DELEGRETURN finds the file gone") {
  Removal test;
  pb::Operation give_back;
  *give_back.mutable_deleg_return()->mutable_stateid() = test.RemoveUnderDelegation();
  const auto revoked = [&] {
    return CountDelegations(Transaction(test.group.Snapshot()), test.holder.id()).revoked();
  };
  CHECK(test.On(test.reader, give_back) == pb::FS_STALE);
  CHECK(revoked() == 1);
  CHECK(test.On(test.holder, give_back) == pb::FS_STALE);
  CHECK(revoked() == 0);
  CHECK_FALSE(test.Exists());
}

TEST_CASE("an open that a front-end of release 0.2.0 has lost is good until the upgrade") {
  Removal test(kRulesOfRelease);
  REQUIRE(test.LoseFrontEnd());
  const auto lost = [](uint64_t number) {
    return MakeStateid(pb::StateRecord::OPEN, kOnlyShardTag, kLeasedStateBit | number, 1);
  };
  CHECK(test.On(test.holder, Read(lost(1))) == pb::FS_OK);
  CHECK(test.On(test.holder, Write(lost(1), "no")) == pb::FS_OPENMODE);
  CHECK(test.On(test.holder, LockNew(lost(1), "l", false, 0, 1)) == pb::FS_OK);
  test.Upgrade();
  CHECK(test.On(test.holder, Read(lost(1))) == pb::FS_OK);  // the LOCK has registered it
  CHECK(test.On(test.holder, Read(lost(2))) == pb::FS_BAD_STATEID);
  CHECK(test.On(test.holder, LockNew(lost(2), "m", false, 0, 1)) == pb::FS_BAD_STATEID);
  CHECK(test.Exists());
  while (test.Job(absl::StrCat("purge_file_system { fs_id: ", kFs, " }")).purge().more()) {
  }
  CHECK(test.group.CountKeys(kFs, static_cast<uint8_t>(KeyTag::kLostOpens)) == 0);
}

}  // namespace
}  // namespace openefs::metadata::testing
