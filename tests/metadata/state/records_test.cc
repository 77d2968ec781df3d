// Records of the service around the file systems.
#include <catch2/catch.hpp>

#include "metadata/state/record_table.h"
#include "tests/metadata/state/test_group.h"

namespace openefs::metadata::testing {
namespace {

struct Records : TestGroup {
  Records() : TestGroup(kSystemGroup) {}

  // Puts `value` if `key` has this revision.
  pb::FsError Put(const std::string& key, uint64_t revision, const std::string& value) {
    pb::Operation operation;
    auto* condition = operation.mutable_change_records()->add_conditions();
    condition->set_key(key);
    condition->set_revision(revision);
    auto* change = operation.mutable_change_records()->add_changes();
    change->set_key(key);
    change->set_value(value);
    return Run({operation}).error();
  }
  pb::RecordsResult Read(const std::vector<std::string>& keys) {
    pb::Operation operation;
    for (const std::string& key : keys) operation.mutable_read_records()->add_keys(key);
    return Run({operation}).records();
  }
  pb::RecordsResult List(const std::string& prefix, const std::string& after, uint32_t limit) {
    pb::Operation operation;
    operation.mutable_read_records()->set_prefix(prefix);
    operation.mutable_read_records()->set_after(after);
    operation.mutable_read_records()->set_limit(limit);
    return Run({operation}).records();
  }
  pb::RecordChangesResult ChangesSince(uint64_t revision) {
    pb::Operation operation;
    operation.mutable_list_record_changes()->set_since(revision);
    return Run({operation}).record_changes();
  }
  uint64_t RevisionOf(const std::string& key) {
    const pb::RecordsResult found = Read({key});
    return found.records().empty() ? 0 : found.records(0).revision();
  }
};

std::vector<std::string> KeysOf(const pb::RecordsResult& page) {
  std::vector<std::string> keys;
  for (const auto& record : page.records()) keys.push_back(record.key());
  return keys;
}

using Keys = std::vector<std::string>;

}  // namespace

TEST_CASE("a record changes only for who has seen it as it is") {
  Records records;
  REQUIRE(records.Put("a", 0, "one") == pb::FS_OK);
  CHECK(records.Put("a", 0, "other") == pb::FS_NOT_SAME);
  const uint64_t first = records.RevisionOf("a");
  REQUIRE(records.Put("a", first, "two") == pb::FS_OK);
  CHECK(records.Put("a", first, "three") == pb::FS_NOT_SAME);
  CHECK(records.Put("a", first, "two") == pb::FS_OK);  // the answer was lost, it is asked again
  CHECK(records.Read({"a"}).records(0).value() == "two");
  CHECK(records.Read({"b", "a"}).records_size() == 1);
}

TEST_CASE("several records change together or not at all") {
  Records records;
  REQUIRE(records.Put("a", 0, "one") == pb::FS_OK);
  pb::Operation both;
  auto* condition = both.mutable_change_records()->add_conditions();
  condition->set_key("a");
  condition->set_revision(7);
  for (const char* key : {"b", "c"}) {
    auto* change = both.mutable_change_records()->add_changes();
    change->set_key(key);
    change->set_value("new");
  }
  auto* removal = both.mutable_change_records()->add_changes();
  removal->set_key("a");
  removal->set_remove(true);
  CHECK(records.Run({both}).error() == pb::FS_NOT_SAME);
  CHECK(KeysOf(records.List("", "", 10)) == Keys{"a"});
  both.mutable_change_records()->mutable_conditions(0)->set_revision(records.RevisionOf("a"));
  CHECK(records.Run({both}).error() == pb::FS_OK);
  CHECK(KeysOf(records.List("", "", 10)) == Keys{"b", "c"});
  CHECK(records.Run({both}).error() == pb::FS_OK);  // once more: it is in place
}

TEST_CASE("records are listed by the beginning of their keys, page by page") {
  Records records;
  for (const char* key : {"a", "b/1", "b/2", "b/3", "b0", "c"}) {
    REQUIRE(records.Put(key, 0, "x") == pb::FS_OK);
  }
  const pb::RecordsResult page = records.List("b/", "", 2);
  CHECK(KeysOf(page) == Keys{"b/1", "b/2"});
  CHECK_FALSE(page.end());
  const pb::RecordsResult last = records.List("b/", "b/2", 2);
  CHECK(KeysOf(last) == Keys{"b/3"});
  CHECK(last.end());
  CHECK(records.List("d", "", 2).end());
}

TEST_CASE("whoever watches hears what has changed, or that it is too long ago") {
  Records records;
  CHECK(records.ChangesSince(UINT64_MAX).unknown());
  REQUIRE(records.Put("a", 0, "x") == pb::FS_OK);
  const uint64_t seen = records.ChangesSince(UINT64_MAX).revision();
  CHECK(records.ChangesSince(seen).keys().empty());
  REQUIRE(records.Put("b", 0, "x") == pb::FS_OK);
  REQUIRE(records.Put("a", records.RevisionOf("a"), "y") == pb::FS_OK);
  const pb::RecordChangesResult changes = records.ChangesSince(seen);
  CHECK(Keys(changes.keys().begin(), changes.keys().end()) == Keys{"b", "a"});
  CHECK(records.ChangesSince(changes.revision()).keys().empty());
}

TEST_CASE("the log of changes is bounded, and read in parts") {
  Records records;
  REQUIRE(records.Put("first", 0, "x") == pb::FS_OK);
  const uint64_t seen = records.ChangesSince(UINT64_MAX).revision();
  constexpr int kInOne = 64;
  for (uint64_t i = 0; i <= kRememberedChanges / kInOne; ++i) {
    pb::Operation many;
    for (int k = 0; k < kInOne; ++k) {
      auto* change = many.mutable_change_records()->add_changes();
      change->set_key("k" + std::to_string(k));
      change->set_value(std::to_string(i));
    }
    REQUIRE(records.Run({many}).error() == pb::FS_OK);
    if (i == 20) {
      const pb::RecordChangesResult part = records.ChangesSince(seen);
      CHECK(part.keys_size() == 1'000);
      CHECK(records.ChangesSince(part.revision()).keys_size() == 21 * kInOne - 1'000);
    }
  }
  CHECK(records.ChangesSince(seen).unknown());
  CHECK(records.CountKeys(0, 0x67) == kRememberedChanges);
}

TEST_CASE("too much at once, and keys that are none, are refused") {
  Records records;
  CHECK(records.Put("", 0, "x") == pb::FS_INVAL);
  CHECK(records.Put(std::string(513, 'k'), 0, "x") == pb::FS_INVAL);
  CHECK(records.Put("k", 0, std::string((1 << 20) + 1, 'v')) == pb::FS_INVAL);
  pb::Operation many;
  for (int i = 0; i < 65; ++i) {
    many.mutable_change_records()->add_changes()->set_key(std::to_string(i));
  }
  CHECK(records.Run({many}).error() == pb::FS_INVAL);
}

}  // namespace openefs::metadata::testing
