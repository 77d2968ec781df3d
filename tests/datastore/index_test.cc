#include "datastore/node/index.h"

#include <rocksdb/db.h>

#include <catch2/catch.hpp>

#include "tests/common/temp_dir.h"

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

}  // namespace openefs::datastore
