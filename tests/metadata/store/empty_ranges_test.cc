// What deleted rows cost later scans of a RocksDB, and that jumping over them changes no result.
#include "metadata/kv/empty_ranges.h"

#include <rocksdb/perf_context.h>

#include <catch2/catch.hpp>
#include <deque>
#include <filesystem>
#include <random>
#include <set>

#include "absl/strings/str_format.h"
#include "tests/common/wait.h"
#include "tests/metadata/engines.h"

namespace openefs::metadata {
namespace {

std::string NumberedKey(int number) { return absl::StrFormat("row-%07d", number); }

KvWrites NumberedRows(int begin, int end, const std::optional<std::string>& value) {
  KvWrites rows;
  for (int number = begin; number < end; ++number) rows.emplace_back(NumberedKey(number), value);
  return rows;
}

struct Listed {
  std::vector<std::string> keys;
  uint64_t passed_deleted = 0;
};

Listed ListRows(const KvSnapshot& snapshot, const std::string& begin = "row-",
                const std::string& end = "row.") {
  const uint64_t before = rocksdb::get_perf_context()->internal_delete_skipped_count;
  Listed listed;
  for (auto it = snapshot.Scan(begin, end); it->Valid(); it->Next())
    listed.keys.emplace_back(it->Key());
  listed.passed_deleted = rocksdb::get_perf_context()->internal_delete_skipped_count - before;
  return listed;
}

}  // namespace

TEST_CASE("the scans of a queue pass each deleted row once") {
  RocksEngine maker;
  const std::unique_ptr<KvEngine> engine = maker.Open();
  REQUIRE(engine->Write(NumberedRows(0, 100, "v")).ok());
  SECTION("from its head") {}
  SECTION("behind a row that stays") { REQUIRE(engine->Write({{"row-!", "v"}}).ok()); }
  uint64_t passed = 0;
  for (int head = 0; head < 3'000; head += 100) {
    REQUIRE(engine->Write(NumberedRows(head + 100, head + 200, "v")).ok());
    REQUIRE(engine->Write(NumberedRows(head, head + 100, std::nullopt)).ok());
    for (int scan = 0; scan < 3; ++scan) {
      const Listed listed = ListRows(*engine->Snapshot());
      REQUIRE(listed.keys.at(listed.keys.size() - 100) == NumberedKey(head + 100));
      passed += listed.passed_deleted;
    }
  }
  CHECK(passed == 3'000);
}

TEST_CASE("a table of deleted rows is compacted away by itself") {
  RocksEngine maker;
  const std::unique_ptr<KvEngine> engine = maker.Open();
  for (const auto& value : {std::optional<std::string>("v"), std::optional<std::string>()}) {
    REQUIRE(engine->Write(NumberedRows(0, 20'000, value)).ok());
    REQUIRE(engine->Flush().ok());
  }
  const std::string store = FindRocksStore(maker.directory / "kv").value();
  CHECK(Eventually([&] {
    return std::ranges::none_of(std::filesystem::directory_iterator(store),
                                [](const auto& file) { return file.path().extension() == ".sst"; });
  }));
}

TEST_CASE("old and new snapshots list exactly their rows, whatever was found empty") {
  constexpr int kKeys = 1'000;
  const unsigned seed = GENERATE(1, 2, 3);
  CAPTURE(seed);
  std::mt19937 random(seed);
  const auto pick = [&random](int below) { return static_cast<int>(random() % below); };
  RocksEngine maker;
  const std::unique_ptr<KvEngine> engine = maker.Open();
  using Model = std::set<std::string>;
  Model model;
  std::deque<std::pair<std::unique_ptr<KvSnapshot>, Model>> snapshots;
  for (int step = 0; step < 150; ++step) {
    const int first = pick(kKeys);
    const bool deletes = pick(3) == 0;
    const KvWrites writes = deletes ? NumberedRows(first, first + pick(400), std::nullopt)
                                    : NumberedRows(first, first + 1 + pick(3), "v");
    for (const auto& [key, value] : writes) deletes ? model.erase(key) : model.insert(key).second;
    REQUIRE(engine->Write(writes).ok());
    if (pick(40) == 0) REQUIRE(engine->Flush().ok());
    snapshots.emplace_back(engine->Snapshot(), model);
    if (snapshots.size() > 4) snapshots.pop_front();
    for (const auto& [snapshot, rows] : snapshots) {
      const int from = pick(kKeys);
      const std::string begin = NumberedKey(from);
      const std::string end = NumberedKey(from + pick(kKeys));
      const std::vector<std::string> expected(rows.lower_bound(begin), rows.lower_bound(end));
      REQUIRE(ListRows(*snapshot, begin, end).keys == expected);
    }
  }
}

TEST_CASE("a range is not taken for empty while a write may fill it") {
  EmptyRanges ranges(7);
  const Change put = {"m", "value"};
  ranges.BeforeWrite({&put});
  ranges.Note({"a", "z"}, 7);
  ranges.AfterWrite(8);
  ranges.Note({"a", "z"}, 7);
  CHECK_FALSE(ranges.Find("a", "z", 8).has_value());
}

TEST_CASE("the empty range that was used longest ago makes room") {
  EmptyRanges ranges(1);
  for (int i = 0; i <= static_cast<int>(EmptyRanges::kMaxRanges); ++i) {
    ranges.Note({NumberedKey(2 * i), NumberedKey(2 * i + 1)}, 1);
    REQUIRE(ranges.Find(NumberedKey(0), NumberedKey(1), 1).has_value());
  }
  CHECK_FALSE(ranges.Find(NumberedKey(2), NumberedKey(3), 1).has_value());
  CHECK(ranges.Find(NumberedKey(4), NumberedKey(5), 1).has_value());
}

}  // namespace openefs::metadata
