#include <algorithm>
#include <catch2/catch.hpp>
#include <filesystem>
#include <map>
#include <random>

#include "absl/strings/str_format.h"
#include "common/files.h"
#include "metadata/kv/rocks_salvage.h"
#include "tests/metadata/engines.h"

namespace openefs::metadata {
namespace {

// Three flushes, of which each overwrites and deletes rows of the earlier ones.
class StoreToDamage {
 public:
  explicit StoreToDamage(uint32_t seed) : random_(seed) {
    const std::unique_ptr<KvEngine> engine = maker_.Open();
    for (int flush = 0; flush < 3; ++flush) {
      for (int i = 0; i < 1'000; ++i) ChangeRow(engine.get());
      REQUIRE(engine->Flush().ok());
    }
    path = FindRocksStore(maker_.directory / "kv").value();
  }

  std::vector<std::string> Files(const std::string& part) const {
    std::vector<std::string> files;
    for (const auto& file : std::filesystem::directory_iterator(path)) {
      if (file.path().filename().string().find(part) != std::string::npos)
        files.push_back(file.path());
    }
    std::ranges::sort(files);
    return files;
  }

  void FlipBit(const std::string& part) {
    const std::vector<std::string> files = Files(part);
    const std::string& file = files.at(random_() % files.size());
    std::string bytes = ReadSmallFile(file, size_t{16} << 20).value();
    char& byte = bytes[random_() % bytes.size()];
    byte = static_cast<char>(byte ^ (1 << random_() % 8));
    REQUIRE(WriteFileDurably(file, bytes).ok());
  }

  std::string Beside(const std::string& name) const { return maker_.directory / name; }

  std::map<std::string, std::string> rows;
  std::string path;

 private:
  void ChangeRow(KvEngine* engine) {
    const std::string key = absl::StrFormat("row-%05d", random_() % 2'000);
    std::optional<std::string> value;
    if (random_() % 5 != 0) value = absl::StrFormat("%0*d", random_() % 20 ? 60 : 5'000, random_());
    value.has_value() ? void(rows[key] = *value) : void(rows.erase(key));
    REQUIRE(engine->Write({{key, value}}).ok());
  }

  std::mt19937 random_;
  RocksEngine maker_;
};

TEST_CASE("a salvage keeps each row or reports it, and brings back no old one") {
  const std::string part = GENERATE(".sst", ".blob");
  const uint32_t seed = GENERATE(range(0, 10));
  CAPTURE(part, seed);
  StoreToDamage store(seed);
  store.FlipBit(part);
  const std::unique_ptr<KvEngine> target = MakeMemoryKv();
  const LostRows lost =
      CopyReadableRows(store.path, store.Beside("scratch"), nullptr, target.get()).value();
  std::erase_if(store.rows, [&](const auto& row) {
    const auto holds = [&](const LostKeys& keys) {
      return keys.begin <= row.first && row.first < keys.end;
    };
    return std::ranges::count(lost.values, row.first) > 0 ||
           std::ranges::any_of(lost.ranges, holds);
  });
  std::map<std::string, std::string> kept;
  const auto snapshot = target->Snapshot();
  for (auto row = snapshot->Scan("", "z"); row->Valid(); row->Next())
    kept.emplace(row->Key(), row->Value());
  CHECK((kept == store.rows));
  if (part == ".blob") CHECK(lost.ranges.empty());
}

TEST_CASE("a store with a damaged MANIFEST opens whole or not at all, and keeps its tables") {
  const uint32_t seed = GENERATE(range(0, 60));
  CAPTURE(seed);
  StoreToDamage store(seed);
  const std::vector<std::string> tables = store.Files(".sst");
  store.FlipBit("MANIFEST");
  const auto engine = OpenRocksKv(store.Beside("kv"));
  if (!engine.ok()) {
    CHECK(store.Files(".sst") == tables);
    return;
  }
  std::map<std::string, std::string> found;
  const auto snapshot = (*engine)->Snapshot();
  for (auto row = snapshot->Scan("", "z"); row->Valid(); row->Next())
    found.emplace(row->Key(), row->Value());
  CHECK((found == store.rows));
}

}  // namespace
}  // namespace openefs::metadata
