#include "datastore/node/index.h"

#include <rocksdb/db.h>

#include <catch2/catch.hpp>
#include <filesystem>
#include <functional>

#include "common/files.h"
#include "datastore/node/coding.h"
#include "tests/common/temp_dir.h"
#include "tests/disk/flaky_table_disk.h"

namespace openefs::datastore {
namespace {

// Into as many as a large node has.
void SplitTables(const std::string& directory) {
  rocksdb::Options options;
  options.target_file_size_base = 1;
  rocksdb::DB* opened = nullptr;
  REQUIRE(rocksdb::DB::Open(options, directory, &opened).ok());
  const std::unique_ptr<rocksdb::DB> db(opened);
  rocksdb::CompactRangeOptions all;
  all.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForce;
  REQUIRE(db->CompactRange(all, nullptr, nullptr).ok());
}

}  // namespace

// RocksDB opens only 16 tables when it starts.
TEST_CASE("a fragment in a table of the index that is not open is one that the disk knows") {
  constexpr uint64_t kFragments = 4'000;
  const TempDir directory;
  const std::string path = directory.path() + "/index";
  DiskHealth health("here");
  auto index = Index::Open(path, &health).value();
  IndexBatch batch;
  for (uint64_t i = 0; i < kFragments; ++i) batch.SetFragment({{1, i}, 0}, {{1, i}, 1, false, {7}});
  REQUIRE(index->Apply(batch).ok());
  REQUIRE(index->Flush(/*wait=*/true).ok());
  index.reset();
  SplitTables(path);
  index = Index::Open(path, &health).value();
  for (uint64_t i = 0; i < kFragments; ++i) {
    auto entry = index->Find({{1, i}, 0}, Index::Reach::kCacheOnly);
    if (absl::IsUnavailable(entry.status())) entry = index->Find({{1, i}, 0}, Index::Reach::kDisk);
    REQUIRE(entry.status() == absl::OkStatus());
    REQUIRE(entry->at.offset == i);
  }
}

// Compaction removes a segment, and reconciliation judges blobs, by what these scans return.
TEST_CASE("a scan of the index is complete or an error, whichever read fails") {
  constexpr size_t kRows = 600;
  const auto fault = GENERATE(FlakyTableDisk::Fault::kIoError, FlakyTableDisk::Fault::kGarbage);
  const TempDir directory;
  const std::string path = directory.path() + "/index";
  const auto disk = std::make_shared<FlakyTableDisk>(rocksdb::FileSystem::Default());
  const std::unique_ptr<rocksdb::Env> env = rocksdb::NewCompositeEnv(disk);
  DiskHealth health("here");
  auto index = Index::Open(path, &health).value();
  IndexBatch batch;
  for (uint64_t i = 0; i < kRows; ++i) {
    batch.SetFragment({{1, i}, 0}, {{1, i}, 1, false, {7}});
    batch.SetTotals(i, {1, 1, 1, 1});
    batch.SetNeededTombstones({i, 1}, 1);
    batch.SetTombstones({i, 1}, 1);
  }
  REQUIRE(index->Apply(batch).ok());
  REQUIRE(index->Flush(/*wait=*/true).ok());
  index.reset();
  SplitTables(path);
  index = Index::Open(path, &health, env.get()).value();

  size_t rows = 0;
  bool end = false;
  const auto count_one = [&rows](const auto&, const auto&) { ++rows; };
  const auto count_all = [&rows](const auto& page) {
    if (page.ok()) rows = page->size();
    return page.status();
  };
  const std::function<absl::Status()> scans[] = {
      [&] { return count_all(index->StoredIn(1, 0, 2 * kRows)); },
      [&] { return count_all(index->List(std::nullopt, 2 * kRows, &end)); },
      [&] { return index->ForEachTotals(count_one); },
      [&] { return index->ForEachNeededTombstones(1, count_one); },
      [&] { return index->ForEachTombstones(count_one); }};
  for (const auto& scan : scans) {
    int errors = 0;
    int nth = 0;
    do {
      rows = 0;
      disk->Arm(++nth, fault);
      const bool succeeded = scan().ok();
      if (succeeded) REQUIRE(rows == kRows);
      if (!succeeded) ++errors;
    } while (disk->Disarm());
    CHECK(errors > 1);
  }
  CHECK(health.failing());
}

// A table's footer ends with its format version and a magic number of 8 bytes.
TEST_CASE("an index's tables have a format that RocksDB 7.8 reads") {
  const TempDir directory;
  DiskHealth health("here");
  const auto index = Index::Open(directory.path() + "/index", &health).value();
  IndexBatch batch;
  batch.SetPosition({3, 4});
  REQUIRE(index->Apply(batch).ok());
  REQUIRE(index->Flush(/*wait=*/true).ok());
  std::vector<uint32_t> versions;
  for (const auto& file : std::filesystem::directory_iterator(directory.path() + "/index")) {
    if (file.path().extension() != ".sst") continue;
    const std::string table = ReadSmallFile(file.path().string()).value();
    versions.push_back(LoadLittle<uint32_t>(table, table.size() - 12));
  }
  CHECK(versions == std::vector<uint32_t>{5});
}

TEST_CASE("an index that has lost its MANIFEST is rebuilt") {
  const TempDir directory;
  const std::string path = directory.path() + "/index";
  DiskHealth health("here");
  auto index = Index::Open(path, &health).value();
  IndexBatch batch;
  batch.SetPosition({3, 4});
  REQUIRE(index->Apply(batch).ok());
  REQUIRE(index->Flush(/*wait=*/true).ok());
  index.reset();
  for (const auto& file : std::filesystem::directory_iterator(path)) {
    if (file.path().filename().string().starts_with("MANIFEST")) std::filesystem::remove(file);
  }
  const auto reopened = Index::Open(path, &health);
  REQUIRE(reopened.status() == absl::OkStatus());
  CHECK((*reopened)->Position().value() == Location{});
}

TEST_CASE("an index's durable position is the one of its last flush") {
  const TempDir directory;
  DiskHealth health("here");
  const auto index = Index::Open(directory.path() + "/index", &health).value();
  for (const uint64_t segment : {1, 2}) {
    IndexBatch batch;
    batch.SetPosition({segment, 0});
    REQUIRE(index->Apply(batch).ok());
    CHECK(index->Position().value().segment == segment);
    CHECK(index->Position(/*durable=*/true).value().segment == segment - 1);
    REQUIRE(index->Flush(/*wait=*/true).ok());
  }
}

}  // namespace openefs::datastore
