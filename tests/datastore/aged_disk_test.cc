// What a data node does again and again must not grow with its disk. The tests count what it reads.
#include <rocksdb/perf_context.h>
#include <rocksdb/perf_level.h>

#include <catch2/catch.hpp>
#include <filesystem>
#include <map>
#include <optional>
#include <set>

#include "datastore/node/load_segments.h"
#include "datastore/node/store_changes.h"
#include "tests/common/captured_log.h"
#include "tests/datastore/check_totals.h"
#include "tests/datastore/node_driver.h"
#include "tests/disk/memory_file_system.h"

namespace openefs::datastore {
namespace {

constexpr uint64_t kAgedSegmentBytes = uint64_t{64} << 20;
constexpr uint64_t kAgedSegments = 2'000;
constexpr uint64_t kKilledPerSegment = 20;

// What this thread's scans of any index return or step over during `work`.
struct Scanned {
  uint64_t rows;
  uint64_t erased_rows;
};
template <typename Work>
Scanned ScannedBy(Work work) {
  rocksdb::SetPerfLevel(rocksdb::PerfLevel::kEnableCount);
  rocksdb::PerfContext* const counts = rocksdb::get_perf_context();
  counts->Reset();
  work();
  return {counts->internal_key_skipped_count, counts->internal_delete_skipped_count};
}

// The rows that release 7d5d84a7 keeps. Each segment has a tombstone for each of the 20 before it.
void WriteAgedRows(Index& index) {
  for (uint64_t segment = 1; segment <= kAgedSegments; ++segment) {
    IndexBatch batch;
    batch.SetTotals(segment, {kAgedSegmentBytes, 0, kAgedSegmentBytes / 10 * 9});
    for (uint64_t back = 1; back <= kKilledPerSegment && back < segment; ++back) {
      batch.SetTombstones({segment, segment - back}, 1);
    }
    batch.SetPosition({kAgedSegments + 1, 0});
    REQUIRE(index.Apply(batch).ok());
  }
  REQUIRE(index.Flush(/*wait=*/true).ok());
}

// By looking at every segment.
std::optional<uint64_t> EmptiestWorth(const SegmentSet& segments, uint64_t active,
                                      uint64_t dead_percent) {
  std::optional<uint64_t> best;
  for (const uint64_t id : segments.Ids()) {
    const SegmentTotals totals = segments.Find(id);
    const uint64_t needed = totals.NeededBytes();
    if (id >= active) continue;
    if (needed == 0) return id;
    if (100 * (totals.size - needed) <= dead_percent * totals.size) continue;
    const SegmentTotals other = segments.Find(best.value_or(0));
    if (!best || needed * other.size < other.NeededBytes() * totals.size) best = id;
  }
  return best;
}

// Puts, deletes and compacts at random, and stops the node in every way.
class RandomLife {
 public:
  explicit RandomLife(uint64_t seed) : random_(seed) {
    options_.node.segment_bytes = 8 << 10;
    node_ = OpenNode(options_);
  }

  void Step() {
    const bool crashes = Below(4) == 0;
    if (crashes) files_.StopAfter(1 + static_cast<int>(Below(60)));
    for (int i = 0; i < 25; ++i) Change();
    if (crashes) {
      Restart();
    } else {
      Check();
    }
  }

  uint64_t most_needed = 0;
  uint64_t compacted = 0;

 private:
  uint64_t Below(uint64_t limit) { return random_.Next64() % limit; }
  static std::string BytesFor(uint64_t number) {
    return TestBytes(100 + number * 37 % 900, number);
  }

  void Change() {
    const uint64_t number = Below(150);
    const uint64_t kind = Below(10);
    if (kind < 6) {
      if (Put(*node_, Fragment(number), BytesFor(number)).ok()) stored_.insert(number);
    } else if (kind < 9) {
      const uint64_t other = Below(150);
      Delete(*node_, {Fragment(number), Fragment(other)}).IgnoreError();
      stored_.erase(number);
      stored_.erase(other);
    } else {
      SleepingPacer pace(uint64_t{1} << 40);
      compacted += node_->compactor().Step(&pace).value_or(false) ? 1 : 0;
    }
  }

  void Restart() {
    if (Below(2) == 0) node_->CrashOnDestruction();
    node_.reset();
    files_.Restart(static_cast<MemoryFileSystem::Unsynced>(Below(3)), random_.Next64());
    const uint64_t fate = Below(6);
    if (fate == 0) std::filesystem::remove_all(directory_.path() + "/index");
    if (fate == 1) {
      DiskHealth health("here");
      const auto index = Index::Open(directory_.path() + "/index", &health).value();
      REQUIRE(index->EraseDerivedRows().ok());
      REQUIRE(index->Flush(/*wait=*/true).ok());
    }
    node_ = OpenNode(options_);
    Check();
    for (const uint64_t number : stored_) {
      const std::string bytes = BytesFor(number);
      REQUIRE(Get(*node_, Fragment(number), 0, bytes.size()).value() == bytes);
    }
  }

  void Check() {
    CheckTotals(*node_);
    const SegmentSet& segments = node_->segments();
    most_needed = std::max(most_needed, segments.Totals().needed_tombstones);
    const auto none = [](uint64_t, const SegmentTotals&) { return false; };
    for (const uint64_t percent : {5, 16, 50}) {
      REQUIRE(segments.MostlyDead(segments.Last(), none, {.dead_percent = percent}) ==
              EmptiestWorth(segments, segments.Last(), percent));
    }
  }

  SeededRandom random_;
  TestDirectory directory_;
  MemoryFileSystem files_;
  LocalDataNodeOptions options_ = NodeOptions(directory_.path(), &files_);
  std::unique_ptr<LocalDataNode> node_;
  std::set<uint64_t> stored_;
};

}  // namespace

TEST_CASE("the search for a segment to compact examines few of a full disk's") {
  constexpr uint64_t kSegments = 125'000;
  SegmentSet segments;
  for (uint64_t id = 1; id <= kSegments; ++id) {
    segments.Set(id, {kAgedSegmentBytes, 172, kAgedSegmentBytes / 10 * 9 - id, 20});
  }
  int examined = 0;
  const SegmentSet::Skip count = [&](uint64_t, const SegmentTotals&) { return ++examined == 0; };
  SECTION("none is worth it") {
    CHECK_FALSE(segments.MostlyDead(kSegments, count, {}).has_value());
    CHECK(examined == 2);  // with the active one
  }
  SECTION("all are worth it") {
    CHECK(segments.MostlyDead(kSegments, count, {.dead_percent = 5}) == kSegments - 1);
    CHECK(examined == 2);
  }
  SECTION("the disk has no room to move any") {
    CHECK_FALSE(segments.MostlyDead(kSegments, count, {5, 1 << 20}).has_value());
    CHECK(examined == 65);
  }
}

TEST_CASE("an aged node reads its tombstone counts once after an upgrade, and none when idle") {
  TestDirectory directory;
  MemoryFileSystem files;
  files.SetFreeBytes(uint64_t{1} << 42);
  const LocalDataNodeOptions options = NodeOptions(directory.path(), &files);
  OpenNode(options).reset();
  {
    DiskHealth health("here");
    WriteAgedRows(*Index::Open(directory.path() + "/index", &health).value());
  }
  for (uint64_t segment = 1; segment <= kAgedSegments; ++segment) {
    REQUIRE(files.Open(directory.path() + "/segments/" + SegmentFiles::NameOf(segment)).ok());
  }
  constexpr uint64_t kTombstones = kAgedSegments * kKilledPerSegment - 210;
  std::unique_ptr<LocalDataNode> node;
  const auto start = [&] { node = OpenNode(options); };
  CHECK(ScannedBy(start).rows > kTombstones);
  CHECK(node->segments().Totals().needed_tombstones == kTombstones);
  node->CrashOnDestruction();
  node.reset();

  CHECK(ScannedBy(start).rows <= 4 * kAgedSegments);  // two each, and their former versions
  CHECK(node->segments().Totals().needed_tombstones == kTombstones);
  SleepingPacer pace(uint64_t{1} << 40);
  const Scanned idle = ScannedBy([&] {
    CHECK(node->Status().dead_bytes() > kAgedSegments * kAgedSegmentBytes / 11);
    CHECK_FALSE(node->compactor().Step(&pace).value());
  });
  CHECK(idle.rows == 0);
}

TEST_CASE("removing a segment reads only the counts of the tombstones that it releases") {
  TestDirectory directory;
  DiskHealth health("here");
  const auto index = Index::Open(directory.path() + "/index", &health).value();
  WriteAgedRows(*index);
  SegmentSet segments;
  REQUIRE(LoadSegments(index.get(), &segments).ok());
  for (uint64_t segment = 1'100; segment > 1'000; --segment) {
    const Scanned scanned = ScannedBy([&] {
      StoreChanges changes(index.get(), &segments);
      changes.EraseSegment(segment);
      REQUIRE(changes.Apply({kAgedSegments + 1, 0}).ok());
    });
    REQUIRE(scanned.rows == kKilledPerSegment);
    REQUIRE(scanned.erased_rows == 0);
  }
  CHECK(segments.Find(1'101).needed_tombstones == 0);
  CHECK(segments.Find(1'120).needed_tombstones == 19);
  CHECK(segments.Find(1'121).needed_tombstones == 20);
}

TEST_CASE("needed tombstones are counted again after an older release has changed the index") {
  TestDirectory directory;
  DiskHealth health("here");
  const auto index = Index::Open(directory.path() + "/index", &health).value();
  WriteAgedRows(*index);
  SegmentSet before;
  REQUIRE(LoadSegments(index.get(), &before).ok());
  IndexBatch batch;
  const bool appends = GENERATE(false, true);
  if (appends) {
    batch.SetTombstones({kAgedSegments, 1}, 3);
    batch.SetPosition({kAgedSegments + 1, 64});
  } else {
    batch.EraseTotals(1);
  }
  REQUIRE(index->Apply(batch).ok());
  SegmentSet after;
  REQUIRE(LoadSegments(index.get(), &after).ok());
  const uint64_t needed = before.Totals().needed_tombstones;
  CHECK(after.Totals().needed_tombstones == (appends ? needed + 3 : needed - kKilledPerSegment));
}

TEST_CASE("incremental totals equal recounted ones, across crashes, rebuilds and upgrades") {
  const uint64_t seed = GENERATE(range(1, 9));
  CAPTURE(seed);
  const CapturedLog quiet;
  RandomLife life(seed);
  for (int step = 0; step < 60; ++step) life.Step();
  CHECK(life.most_needed > 20);
  CHECK(life.compacted > 20);
}

}  // namespace openefs::datastore
