#include "metadata/kv/rocks_scrub.h"

#include <rocksdb/db.h>
#include <rocksdb/file_system.h>

#include <atomic>
#include <catch2/catch.hpp>

#include "metadata/kv/rocks_store.h"
#include "tests/common/temp_dir.h"

namespace openefs::metadata {
namespace {

struct DiskWithoutSizes final : rocksdb::FileSystemWrapper {
  DiskWithoutSizes() : FileSystemWrapper(rocksdb::FileSystem::Default()) {}
  const char* Name() const override { return "DiskWithoutSizes"; }
  rocksdb::IOStatus GetFileSize(const std::string& name, const rocksdb::IOOptions& options,
                                uint64_t* bytes, rocksdb::IODebugContext* debug) override {
    *bytes = 0;
    return fails ? rocksdb::IOStatus::IOError("Too many open files")
                 : target()->GetFileSize(name, options, bytes, debug);
  }
  std::atomic<bool> fails{false};
};

TEST_CASE("a table whose size cannot be asked for is not damaged") {
  const TempDir directory;
  const auto disk = std::make_shared<DiskWithoutSizes>();
  const std::unique_ptr<rocksdb::Env> env = rocksdb::NewCompositeEnv(disk);
  rocksdb::DB* opened = nullptr;
  REQUIRE(rocksdb::DB::Open(RocksStoreOptions(env.get()), directory.path(), &opened).ok());
  const std::unique_ptr<rocksdb::DB> db(opened);
  REQUIRE(db->Put({}, "key", "value").ok());
  REQUIRE(db->Flush({}).ok());
  disk->fails = true;
  const absl::StatusOr<ScrubStep> step = RocksScrub().Step(*db);
  REQUIRE(step.status() == absl::OkStatus());
  CHECK(step->bytes > 0);
}

}  // namespace
}  // namespace openefs::metadata
