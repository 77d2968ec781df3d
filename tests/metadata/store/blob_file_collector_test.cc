#include "metadata/kv/blob_file_collector.h"

#include <rocksdb/db.h>

#include <atomic>
#include <catch2/catch.hpp>
#include <filesystem>

#include "common/rocks_read_options.h"
#include "metadata/kv/rocks_store.h"
#include "tests/common/temp_dir.h"

namespace openefs::metadata {
namespace {

// The bytes of a store's blob files, now and at their most.
struct BlobFileUsage final : rocksdb::EventListener {
  uint64_t Now() const {
    uint64_t bytes = 0;
    for (const auto& file : std::filesystem::directory_iterator(directory.path())) {
      std::error_code gone;
      const uint64_t size = file.file_size(gone);
      if (!gone && file.path().extension() == ".blob") bytes += size;
    }
    return bytes;
  }
  void OnBlobFileCreated(const rocksdb::BlobFileCreationInfo&) override {
    peak = std::max(peak.load(), Now());
  }

  TempDir directory;
  std::atomic<uint64_t> peak{0};
};

TEST_CASE("deleted inline data is collected within the free space, and only when that is short") {
  constexpr int kValues = 1'000;
  const bool is_full = GENERATE(true, false);
  const auto usage = std::make_shared<BlobFileUsage>();
  rocksdb::Options options = RocksStoreOptions(nullptr);
  options.blob_file_size = 64 << 10;
  options.blob_garbage_collection_age_cutoff = 0;
  options.listeners.push_back(usage);
  rocksdb::DB* opened = nullptr;
  REQUIRE(rocksdb::DB::Open(options, usage->directory.path(), &opened).ok());
  const std::unique_ptr<rocksdb::DB> db(opened);
  const auto key = [](int i) { return std::to_string(kValues + i); };
  const auto value = [&](int i) { return key(i) + std::string(4'000, 'v'); };
  for (int i = 0; i < kValues; ++i) REQUIRE(db->Put({}, key(i), value(i)).ok());
  REQUIRE(db->Flush({}).ok());

  const uint64_t stored = usage->Now();
  const uint64_t capacity = stored + (is_full ? stored / 10 : stored * 10);
  const BlobFileCollector collector({[&] { return capacity - usage->Now(); }, [] {}});
  CHECK_FALSE(collector.Step(db.get()));
  for (int i = 0; i < kValues; ++i) {
    if (i % 5 < 2) REQUIRE(db->Delete({}, key(i)).ok());
  }
  REQUIRE(db->CompactRange({}, nullptr, nullptr).ok());
  int steps = 0;
  while (collector.Step(db.get())) REQUIRE(++steps < kValues);

  CHECK((steps > 0) == is_full);
  CHECK(usage->peak < capacity);
  CHECK(usage->Now() < stored / 100 * (is_full ? 72 : 92));
  for (int i = 0; i < kValues; ++i) {
    std::string read;
    const rocksdb::Status status = db->Get(RocksReadOptions(), key(i), &read);
    REQUIRE((i % 5 < 2 ? status.IsNotFound() : read == value(i)));
  }
}

TEST_CASE("the space of values that became short returns once enough of them were reported") {
  constexpr int kValues = 1'000;
  constexpr size_t kValueBytes = 4'000;
  const auto usage = std::make_shared<BlobFileUsage>();
  rocksdb::Options options = RocksStoreOptions(nullptr);
  options.blob_file_size = 128 << 10;
  rocksdb::DB* opened = nullptr;
  REQUIRE(rocksdb::DB::Open(options, usage->directory.path(), &opened).ok());
  const std::unique_ptr<rocksdb::DB> db(opened);
  const auto key = [](int i) { return std::to_string(kValues + i); };
  for (int i = 0; i < kValues; ++i)
    REQUIRE(db->Put({}, key(i), std::string(kValueBytes, 'v')).ok());
  REQUIRE(db->Flush({}).ok());
  const uint64_t stored = usage->Now();

  BlobFileCollector collector({[] { return UINT64_MAX; }, [] {}});
  for (int i = 0; i < kValues; ++i) {
    REQUIRE(db->Put({}, key(i), "short").ok());
    collector.NoteDroppedBytes(kValueBytes);
    if (i == 10) CHECK_FALSE(collector.CollectDropped(db.get(), /*is_quiet=*/true));
  }
  CHECK_FALSE(collector.CollectDropped(db.get(), /*is_quiet=*/false));
  CHECK(usage->Now() == stored);
  CHECK(collector.CollectDropped(db.get(), /*is_quiet=*/true));
  CHECK(usage->Now() < stored / 20);
  CHECK_FALSE(collector.CollectDropped(db.get(), /*is_quiet=*/true));
}

}  // namespace
}  // namespace openefs::metadata
