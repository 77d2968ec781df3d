// Locks in files with many ranges, which look only at the ranges near them.
#include "metadata/schema/range_counts.h"

#include <catch2/catch.hpp>
#include <random>

#include "metadata/fsck/check.h"
#include "metadata/schema/keys.h"
#include "tests/metadata/state/test_group.h"

namespace openefs::metadata::testing {
namespace {

constexpr uint64_t kLastOffset = ~uint64_t{0};

size_t CountedFiles(TestGroup& group) {
  return group.CountKeys(kFs, static_cast<uint8_t>(KeyTag::kRangeCounts));
}

// Three lock owners of one file, each with a client of its own.
class Lockers {
 public:
  static constexpr int kOwners = 3;
  enum Action { kShared, kExclusive, kUnlock, kTest, kClose };

  explicit Lockers(uint32_t rules) : group(kFirstNamespaceGroup, rules) {
    for (int i = 0; i < kOwners; ++i) {
      clients_.push_back(std::make_unique<TestClient>(&group, std::to_string(i)));
      opens_[i] = clients_[i]->MustOpen("f");
    }
  }

  pb::OperationResult Do(int who, Action action, uint64_t offset, uint64_t length) {
    const pb::OperationResult result =
        clients_[who]->Last({Lookup("f"), Ask(who, action, offset, length)});
    if (result.has_stateid()) locks_[who] = result.stateid();
    if (action != kClose) return result;
    locks_[who].Clear();
    opens_[who] = clients_[who]->MustOpen("f");
    return result;
  }

  uint64_t RowsOf(int who, Action action, uint64_t offset) {
    return group.Measure(clients_[who]->Next({Lookup("f"), Ask(who, action, offset, 1)})).rows;
  }

  TestGroup group;

 private:
  pb::Operation Ask(int who, Action action, uint64_t offset, uint64_t length) const {
    if (action == kClose) return Close(opens_[who]);
    if (action == kTest) return TestLock("p", true, offset, length);
    if (action == kUnlock) return Unlock(locks_[who], offset, length);
    return LockNew(opens_[who], "p", action == kExclusive, offset, length);
  }

  std::vector<std::unique_ptr<TestClient>> clients_;
  pb::Stateid opens_[kOwners];
  pb::Stateid locks_[kOwners];
};

TEST_CASE("a lock among a thousand ranges touches no more rows than among fifty") {
  const auto action = GENERATE(Lockers::kExclusive, Lockers::kUnlock, Lockers::kTest);
  Lockers lockers(kNewestRules);
  uint64_t among_fifty = 0;
  for (uint64_t i = 0; i < 1'000; ++i) {
    REQUIRE(lockers.Do(0, Lockers::kExclusive, 2 * i, 1).error() == pb::FS_OK);
    if (i == 50) among_fifty = lockers.RowsOf(0, action, 2 * 25);
  }
  CHECK(lockers.RowsOf(0, action, 2 * 500) == among_fifty);

  // A long range makes others look further only for as long as it is held.
  REQUIRE(lockers.Do(1, Lockers::kShared, 5'000, kLastOffset).error() == pb::FS_OK);
  CHECK(lockers.Do(0, Lockers::kExclusive, kLastOffset, 1).error() == pb::FS_DENIED);
  REQUIRE(lockers.Do(1, Lockers::kUnlock, 5'000, kLastOffset).error() == pb::FS_OK);
  CHECK(lockers.RowsOf(0, action, 2 * 500) == among_fifty);

  CHECK(CountedFiles(lockers.group) == 1);
  REQUIRE(lockers.Do(0, Lockers::kUnlock, 0, kLastOffset).error() == pb::FS_OK);
  CHECK(CountedFiles(lockers.group) == 0);
}

// The older rules look at every range of the file, and are tested against a map of bytes.
TEST_CASE("locks at random are answered as by the rules that count no ranges") {
  constexpr uint64_t kBytes = 600;
  const uint64_t first = GENERATE(uint64_t{0}, kLastOffset - kBytes + 1);
  const uint32_t seed = GENERATE(1, 2, 3);
  INFO("seed " << seed << ", from " << first);
  std::mt19937 random(seed);
  Lockers counting(kNewestRules);
  Lockers older(kRulesRangeCounts - 1);
  int counted = 0;
  for (int step = 0; step < 1'500; ++step) {
    const int who = static_cast<int>(random() % Lockers::kOwners);
    const auto action = random() % 150 == 0 ? Lockers::kClose : Lockers::Action(random() % 4);
    const uint64_t offset = first + random() % kBytes;
    const uint64_t longest = random() % 20 == 0 ? 70 : 1 + step / 200;
    const uint64_t length = random() % 200 == 0 ? kLastOffset : 1 + random() % longest;
    REQUIRE(counting.Do(who, action, offset, length).DebugString() ==
            older.Do(who, action, offset, length).DebugString());
    if (step % 25 != 0) continue;
    const auto ranges = [](Lockers& lockers) { return CheckStore(*lockers.group.Snapshot()); };
    REQUIRE(ranges(counting).problems == std::vector<std::string>());
    REQUIRE(ranges(counting).lock_ranges == ranges(older).lock_ranges);
    REQUIRE(CountedFiles(older.group) == 0);
    counted += static_cast<int>(CountedFiles(counting.group));
  }
  CHECK(counted > 30);
}

TEST_CASE("the most span of counted ranges") {
  RangeCounts counts;
  counts.Add(0);
  CHECK(counts.MostSpan() == 0);
  counts.Add(1);
  CHECK(counts.MostSpan() == 1);
  counts.Add(4);
  CHECK(counts.MostSpan() == 7);
  counts.Add(kLastOffset);
  CHECK(counts.MostSpan() == kLastOffset);
  CHECK(RangeCounts::Decode(counts.Encode()) == counts);
  CHECK_FALSE(RangeCounts::Decode(counts.Encode() + EncodeU64(1)).has_value());
  CHECK_FALSE(RangeCounts::Decode("odd").has_value());
  counts.Remove(kLastOffset);
  CHECK(counts.MostSpan() == 7);
  CHECK(counts.Total() == 3);
}

}  // namespace
}  // namespace openefs::metadata::testing
