// What an operator is told about clients and what they hold.
#include <catch2/catch.hpp>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "metadata/ops/nfs_state/list_holdings.h"
#include "tests/metadata/state/test_group.h"

namespace openefs::metadata::testing {
namespace {

pb::OperationResult AskAboutHolders(TestGroup& group, const pb::Operation& operation,
                                    uint64_t fs = kFs) {
  pb::SegmentRequest request;
  request.set_fs_id(fs);
  *request.add_operations() = operation;
  return group.Read(request).results(0);
}

// In pages of one item.
std::vector<pb::Holding> AllHoldings(TestGroup& group, pb::Holding::Kind kind, uint64_t file = 0,
                                     uint64_t client = 0, uint64_t fs = kFs) {
  pb::Operation operation;
  pb::ListHoldings& list = *operation.mutable_list_holdings();
  list.set_kind(kind);
  list.set_file_id(file);
  list.set_client_id(client);
  list.set_limit(1);
  std::vector<pb::Holding> all;
  do {
    const pb::OperationResult result = AskAboutHolders(group, operation, fs);
    REQUIRE(result.error() == pb::FS_OK);
    REQUIRE(result.holdings().holdings_size() <= 1);
    for (const pb::Holding& holding : result.holdings().holdings()) all.push_back(holding);
    list.set_after(result.holdings().next());
  } while (!list.after().empty());
  return all;
}

pb::HoldersResult AllHolders(TestGroup& group, uint64_t fs) {
  pb::Operation operation;
  operation.mutable_list_holders()->set_limit(10);
  return AskAboutHolders(group, operation, fs).holders();
}

TEST_CASE("locks, delegations and opens are listed by file and by client") {
  TestGroup group;
  TestClient one(&group, "one");
  TestClient two(&group, "two");
  const pb::Stateid first = one.MustOpen("f");
  const pb::Stateid second = two.MustOpen("f", 1);
  REQUIRE(one.Last({Lookup("f"), LockNew(first, "p", true, 0, 10)}).error() == pb::FS_OK);
  REQUIRE(two.Last({Lookup("f"), LockNew(second, "q", false, 20, UINT64_MAX)}).error() ==
          pb::FS_OK);
  const uint64_t file = one.Last({Lookup("f"), GetFile()}).file().inode();
  pb::Operation delegated = Open("g", 1, "o");
  delegated.mutable_open()->set_delegate_for_ms(1'000);
  delegated.mutable_open()->set_wants_delegation(true);
  two.MustOpen("g", 1);
  REQUIRE(two.Last({delegated}).open().has_delegation());

  const auto locks = AllHoldings(group, pb::Holding::LOCK);
  REQUIRE(locks.size() == 2);
  CHECK(locks[0].client_id() == one.id());
  CHECK(locks[0].exclusive());
  CHECK(locks[0].end() == 9);
  CHECK(locks[1].owner() == "q");
  CHECK(locks[1].start() == 20);
  CHECK(locks[1].end() == UINT64_MAX);
  CHECK(locks[1].file().inode() == file);
  CHECK(AllHoldings(group, pb::Holding::LOCK, 0, two.id()).size() == 1);
  CHECK(AllHoldings(group, pb::Holding::OPEN).size() == 3);
  CHECK(AllHoldings(group, pb::Holding::OPEN, file).size() == 2);
  CHECK(AllHoldings(group, pb::Holding::OPEN, 0, two.id()).size() == 2);
  CHECK(AllHoldings(group, pb::Holding::OPEN, file, two.id()).at(0).share_access() == 1);
  CHECK(AllHoldings(group, pb::Holding::DELEGATION).at(0).client_id() == two.id());
  CHECK(AllHoldings(group, pb::Holding::DELEGATION, file).empty());
}

TEST_CASE("a client is listed in another file system only while it has opens there") {
  constexpr uint64_t kOtherFs = kFs + 1;
  TestGroup group;
  pb::Operation operation;
  operation.mutable_format_file_system()->set_fs_id(kOtherFs);
  REQUIRE(group.Run({operation}).error() == pb::FS_OK);
  TestClient client(&group, "host");
  client.MustOpen("f");
  CHECK(AllHolders(group, kOtherFs).holders().empty());
  CHECK(AllHoldings(group, pb::Holding::OPEN, 0, client.id(), kOtherFs).empty());
  const pb::HoldersResult at_home = AllHolders(group, kFs);
  REQUIRE(at_home.holders_size() == 1);
  CHECK(at_home.holders(0).name() == "host");
  CHECK(!at_home.holders(0).uses_other_file_systems());

  operation.mutable_put_root()->set_fs_id(kOtherFs);
  REQUIRE(client.Last({operation, Open("g", 3, "o", pb::Open::UNCHECKED)}).error() == pb::FS_OK);
  for (const uint64_t fs : {kFs, kOtherFs}) {
    const pb::HoldersResult listed = AllHolders(group, fs);
    REQUIRE(listed.holders_size() == 1);
    CHECK(listed.holders(0).uses_other_file_systems());
    CHECK(AllHoldings(group, pb::Holding::OPEN, 0, client.id(), fs).size() == 1);
  }
  operation.mutable_list_holders();
  CHECK(AskAboutHolders(group, operation, kOtherFs + 1).error() == pb::FS_STALE);
}

TEST_CASE("a search through the holdings of others ends at its bound and goes on") {
  TestGroup group;
  TestClient busy(&group, "busy");
  TestClient wanted(&group, "wanted");
  for (int i = 0; i < ListHoldingsOp::kMaxExamined; ++i) busy.MustOpen("f", 1, absl::StrCat(i));
  wanted.MustOpen("f");
  const uint64_t file = wanted.Last({Lookup("f"), GetFile()}).file().inode();
  pb::Operation operation;
  pb::ListHoldings& list = *operation.mutable_list_holdings();
  list.set_kind(pb::Holding::OPEN);
  list.set_file_id(file);
  list.set_client_id(wanted.id());
  const pb::HoldingsResult first = AskAboutHolders(group, operation).holdings();
  CHECK(first.holdings().empty());
  CHECK(!first.next().empty());
  CHECK(AllHoldings(group, pb::Holding::OPEN, file, wanted.id()).size() == 1);
}

}  // namespace
}  // namespace openefs::metadata::testing
