// Look-ups in the order of their numbers take few reads of the engine, and get the same answers.
#include <catch2/catch.hpp>
#include <map>
#include <random>

#include "metadata/cache/row_cache.h"
#include "metadata/schema/keys.h"
#include "tests/metadata/watched_kv.h"

namespace openefs::metadata {
namespace {

struct CountedCache {
  explicit CountedCache(const KvWrites& stored) {
    auto below = std::make_unique<WatchedKv>();
    REQUIRE(below->Write(stored).ok());
    below->before_read = [this] { ++reads; };
    engine = WithRowCache(std::move(below));
  }
  int reads = 0;
  std::unique_ptr<KvEngine> engine;
};

std::optional<std::string> LookUpRow(const KvSnapshot& snapshot, const std::string& key) {
  std::string value;
  return snapshot.Get(key, &value) ? std::optional(value) : std::nullopt;
}

}  // namespace

TEST_CASE("a pass over 4,000 inodes and their absent purge rows reads the engine seldom") {
  constexpr InodeId kInodes = 4'000;
  KvWrites stored;
  for (InodeId id = 0; id < kInodes; ++id) stored.emplace_back(keys::Inode(7, id), EncodeU64(id));
  CountedCache cache(stored);
  const auto snapshot = cache.engine->Snapshot();
  for (InodeId id = 0; id < kInodes; ++id) {
    REQUIRE(LookUpRow(*snapshot, keys::Inode(7, id)) == EncodeU64(id));
    REQUIRE(LookUpRow(*snapshot, keys::Purge(7, id)) == std::nullopt);
  }
  CHECK(cache.reads < 150);
}

TEST_CASE("look-ups that are far apart read nothing ahead") {
  CountedCache cache({});
  const auto snapshot = cache.engine->Snapshot();
  for (InodeId id = 0; id < 500; ++id) REQUIRE(!LookUpRow(*snapshot, keys::Inode(7, id * 100)));
  CHECK(cache.reads == 500);
}

TEST_CASE("runs of look-ups get the rows of their snapshot, whatever is read ahead") {
  const unsigned seed = GENERATE(1, 2, 3);
  CAPTURE(seed);
  std::mt19937_64 random(seed);
  // The numbers wrap around, and some keys have a tail behind their number.
  const auto key_of = [&](FileSystemId fs, uint64_t number) {
    return keys::Inode(fs, number - 300) + (random() % 50 == 0 ? "tail" : "");
  };
  CountedCache cache({});
  std::map<std::string, std::optional<std::string>> model;
  const auto write = [&] {
    std::map<std::string, std::optional<std::string>> rows;
    for (int row = 0; row < 400; ++row) {
      auto& value = rows[key_of(1 + random() % 2, random() % 900)];
      if (random() % 4 != 0) value = std::string(random() % 20 == 0 ? 20'000 : random() % 9, 'v');
    }
    REQUIRE(cache.engine->Write(KvWrites(rows.begin(), rows.end())).ok());
    if (random() % 3 != 0) REQUIRE(cache.engine->WriteBack().ok());
    for (const auto& [key, value] : rows) model[key] = value;
  };
  for (int round = 0; round < 10; ++round) {
    cache.engine->SetCacheBytes(0);
    const auto snapshot = cache.engine->Snapshot();
    auto then = model;
    write();
    for (int run = 0; run < 4; ++run) {
      const FileSystemId fs = 1 + random() % 2;
      for (uint64_t number = random() % 400; number < 900; number += 1 + random() % 2) {
        const std::string key = key_of(fs, number);
        REQUIRE(LookUpRow(*snapshot, key) == then[key]);
      }
    }
  }
}

}  // namespace openefs::metadata
