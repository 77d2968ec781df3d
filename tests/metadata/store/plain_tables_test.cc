// Key rotation waits until no table under the old key is left on disk.
#include "metadata/kv/plain_tables.h"

#include <rocksdb/db.h>
#include <rocksdb/merge_operator.h>

#include <catch2/catch.hpp>
#include <filesystem>

#include "common/rocks_read_options.h"
#include "tests/common/temp_dir.h"
#include "tests/common/wait.h"

namespace openefs::metadata {
namespace {

// Runs code in the middle of a point read, which holds the tables that it began with.
struct InterruptedRead final : rocksdb::AssociativeMergeOperator {
  const char* Name() const override { return "InterruptedRead"; }
  bool Merge(const rocksdb::Slice& /*key*/, const rocksdb::Slice* /*existing*/,
             const rocksdb::Slice& /*operand*/, std::string* /*result*/,
             rocksdb::Logger* /*logger*/) const override {
    if (meanwhile) std::exchange(meanwhile, nullptr)();
    return true;
  }
  mutable std::function<void()> meanwhile;
};

TEST_CASE("a rewritten table is deleted although a read held it during the rewrite") {
  const TempDir directory;
  const SealingKey key(std::string(SealingKey::kBytes, 'k'));
  const auto read = std::make_shared<InterruptedRead>();
  rocksdb::Options options;
  options.create_if_missing = true;
  options.merge_operator = read;
  rocksdb::DB* opened = nullptr;
  REQUIRE(rocksdb::DB::Open(options, directory.path(), &opened).ok());
  const std::unique_ptr<rocksdb::DB> db(opened);
  REQUIRE(db->Merge({}, "key", "value").ok());
  REQUIRE(db->Flush({}).ok());
  const auto live_table = [&] {
    std::vector<rocksdb::LiveFileMetaData> tables;
    db->GetLiveFilesMetaData(&tables);
    return directory.path() + tables.at(0).name;
  };
  const std::string old_table = live_table();

  std::optional<PlainTables> rewrite;
  read->meanwhile = [&] {
    rewrite.emplace(db.get(), directory.path(), key);
    CHECK(Eventually([&] {
      uint64_t running = 0;
      return live_table() != old_table &&
             db->GetIntProperty(rocksdb::DB::Properties::kNumRunningCompactions, &running) &&
             running == 0;
    }));
    CHECK(std::filesystem::exists(old_table));
  };
  std::string value;
  REQUIRE(db->Get(RocksReadOptions(), "key", &value).ok());
  CHECK(Eventually([&] { return !std::filesystem::exists(old_table); }));
}

}  // namespace
}  // namespace openefs::metadata
