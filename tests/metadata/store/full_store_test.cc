// The disk of a metadata store has no free byte.
#include <catch2/catch.hpp>
#include <future>

#include "metadata/kv/encrypted_files.h"
#include "metadata/kv/rocks_store.h"
#include "tests/common/captured_log.h"
#include "tests/common/temp_dir.h"
#include "tests/common/wait.h"
#include "tests/disk/small_disk.h"

namespace openefs::metadata {

TEST_CASE("full store: a flush waits for room, and closing does not") {
  const bool encrypted = GENERATE(false, true);
  const std::string value(GENERATE(100, 4'000), 'v');  // in a table, in a blob file
  const NodeKeyPtr key =
      encrypted ? std::make_shared<const SealingKey>(std::string(SealingKey::kBytes, 'k'))
                : nullptr;
  const TempDir directory;
  const CapturedLog log;
  const auto disk = std::make_shared<SmallDisk>(encrypted ? MakeEncryptedEnv(key)->GetFileSystem()
                                                          : rocksdb::FileSystem::Default());
  auto store = RocksStore::Open(directory.path(), key, disk).value();
  const Change row{"a row's key", value};
  REQUIRE(store->Write({&row}).ok());
  disk->TearWrites();
  disk->SetFull(true);

  SECTION("flushing") {
    auto flushed = std::async(std::launch::async, [&store] { return store->Flush(); });
    Await([&] { return log.Has("metadata.store_waits_for_room"); });
    disk->SetFull(false);
    REQUIRE(flushed.get().ok());
    const auto on_disk = RocksStore::OpenForReading(directory.path(), key).value()->Snapshot();
    const auto stored = on_disk->Scan("a", "b");
    REQUIRE(stored->Valid());
    CHECK(std::string(stored->Value()) == value);
  }
  SECTION("closing") {
    store.reset();
    CHECK(log.Has("metadata.store_waits_for_room"));
    CHECK(RocksStore::Open(directory.path(), key).ok());
  }
}

}  // namespace openefs::metadata
