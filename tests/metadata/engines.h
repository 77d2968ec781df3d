// The engines that a test body runs over: TEMPLATE_LIST_TEST_CASE("...", "", AllEngines).
#pragma once

#include <catch2/catch.hpp>
#include <memory>
#include <string>
#include <tuple>
#include <utility>

#include "metadata/cache/row_cache.h"
#include "metadata/kv/kv.h"
#include "metadata/kv/rocks_kv.h"
#include "tests/common/temp_dir.h"

namespace openefs::metadata {

struct MemoryEngine {
  static constexpr bool kOnDisk = false;
  std::unique_ptr<KvEngine> Open() { return MakeMemoryKv(); }
};

struct RocksEngine {
  static constexpr bool kOnDisk = true;
  std::unique_ptr<KvEngine> Open(InstallFaultHook fault = nullptr) {
    auto engine = OpenRocksKv(directory / "kv", std::move(fault));
    REQUIRE(engine.ok());
    return *std::move(engine);
  }
  TempDir directory;
};

struct EncryptedEngine {
  static constexpr bool kOnDisk = true;
  std::unique_ptr<KvEngine> Open(InstallFaultHook fault = nullptr) {
    const auto root_key = std::make_shared<const SealingKey>(std::string(SealingKey::kBytes, 'k'));
    REQUIRE(MakeNodeKey(directory.path(), *root_key).ok());
    const StoreKeys keys{LoadNodeKey(directory.path(), root_key).value(), root_key};
    auto engine = OpenRocksKv(directory / "kv", keys, std::move(fault));
    REQUIRE(engine.ok());
    return *std::move(engine);
  }
  TempDir directory;
};

// As a node has it, with so little room that rows go down all the time.
struct CachedEngine {
  static constexpr bool kOnDisk = false;
  std::unique_ptr<KvEngine> Open() { return WithRowCache(MakeMemoryKv(), {.rows = 50}); }
};

using AllEngines = std::tuple<MemoryEngine, RocksEngine, EncryptedEngine, CachedEngine>;

}  // namespace openefs::metadata
