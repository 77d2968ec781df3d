// The index on a disk of its own, which can be lost, full, unmounted or out of step.
#include <catch2/catch.hpp>
#include <filesystem>
#include <set>

#include "tests/common/captured_log.h"
#include "tests/datastore/check_totals.h"
#include "tests/datastore/node_driver.h"
#include "tests/disk/memory_file_system.h"

namespace openefs::datastore {
namespace {

constexpr char kRebuilding[] = "datastore.reading_all_segments";

void ReplaceTree(const std::string& from, const std::string& to) {
  std::filesystem::remove_all(to);
  std::filesystem::copy(from, to, std::filesystem::copy_options::recursive);
}

struct TwoDisks {
  TwoDisks() {
    std::filesystem::create_directory(ssd);
    std::filesystem::create_directory(other_ssd);
  }

  LocalDataNodeOptions Options(const std::string& index_directory) const {
    LocalDataNodeOptions options = NodeOptions(data);
    options.node.segment_bytes = 16 << 10;
    options.node.index_directory = index_directory;
    return options;
  }

  // Returns whether the index was rebuilt. Everything stored is there, also after compaction.
  bool Start(const std::string& index_directory) {
    node.reset();
    const CapturedLog log;
    node = OpenNode(Options(index_directory));
    Compact();
    CheckTotals(*node);
    for (const uint64_t number : stored) {
      REQUIRE(Get(*node, Fragment(number), 0, 1'000).value() == TestBytes(1'000, number));
    }
    return log.Has(kRebuilding);
  }

  void Store(uint64_t count) {
    for (; count > 0; --count, ++next) {
      REQUIRE(Put(*node, Fragment(next), TestBytes(1'000, next)).ok());
      stored.insert(next);
    }
  }

  // Deletes most fragments, so that compaction moves the others and removes their segments.
  void Churn() {
    for (const uint64_t number : std::set(stored)) {
      if (number % 4 == 0) continue;
      REQUIRE(Delete(*node, {Fragment(number)}).ok());
      stored.erase(number);
    }
    Store(40);
    Compact();
  }

  void Compact() {
    SleepingPacer pace(uint64_t{1} << 40);
    while (node->compactor().Step(&pace).value()) {
    }
  }

  static std::vector<std::string> Places(const std::string& index_directory) {
    std::vector<std::string> places;
    for (const auto& entry : std::filesystem::directory_iterator(index_directory)) {
      places.push_back(entry.path().string());
    }
    return places;
  }

  TestDirectory root;
  const std::string data = root.path() + "/data";
  const std::string ssd = root.path() + "/ssd";
  const std::string other_ssd = root.path() + "/other ssd";
  const std::string image = root.path() + "/image";
  std::unique_ptr<LocalDataNode> node;
  std::set<uint64_t> stored;
  uint64_t next = 0;
};

}  // namespace

TEST_CASE_METHOD(TwoDisks, "the index follows index_dir without a rebuild") {
  const bool crashes = GENERATE(false, true);
  for (const std::string& place : {std::string(), ssd, ssd, other_ssd, ssd, std::string(), ssd}) {
    CAPTURE(place, next);
    CHECK_FALSE(Start(place));
    CHECK(std::filesystem::exists(data + "/index") == place.empty());
    CHECK(Places(ssd).size() == (place == ssd ? 1 : 0));
    CHECK(Places(other_ssd).size() == (place == other_ssd ? 1 : 0));
    Churn();
    if (crashes) node->CrashOnDestruction();
  }
}

TEST_CASE_METHOD(TwoDisks, "the index disk may get another path") {
  Start(ssd);
  Store(40);
  node.reset();
  const std::string path = root.path() + "/nvme";
  SECTION("mounted elsewhere") { std::filesystem::rename(ssd, path); }
  SECTION("linked") { std::filesystem::create_directory_symlink(ssd, path); }
  CHECK_FALSE(Start(path));
  CHECK_FALSE(Start(path));
}

TEST_CASE_METHOD(TwoDisks, "a node whose index disk is missing says so, and loses nothing") {
  Start(ssd);
  Store(40);
  Churn();
  node.reset();
  std::filesystem::rename(ssd, image);
  CHECK_THAT(LocalDataNode::Open(Options(ssd)).status().ToString(),
             Catch::Contains("index_dir: " + ssd + " does not exist: mount its disk"));
  SECTION("it is mounted") {
    std::filesystem::rename(image, ssd);
    CHECK_FALSE(Start(ssd));
  }
  SECTION("it is replaced") {
    std::filesystem::create_directory(ssd);
    CHECK(Start(ssd));
    CHECK_FALSE(Start(ssd));
  }
  SECTION("the key is removed, and returns with the old disk") {
    CHECK(Start(""));
    Churn();
    std::filesystem::rename(image, ssd);
    CHECK_FALSE(Start(ssd));
  }
}

TEST_CASE_METHOD(TwoDisks, "an index from an older image catches up or is rebuilt") {
  Start(ssd);
  Store(60);
  node.reset();
  ReplaceTree(ssd, image);
  const int runs = GENERATE(1, 2);
  for (int run = 0; run < runs; ++run) {
    Start(ssd);
    Churn();
  }
  node.reset();
  ReplaceTree(image, ssd);
  CHECK(Start(ssd) == (runs == 2));
}

TEST_CASE_METHOD(TwoDisks, "an index that is newer than a restored data disk is not believed") {
  const std::string place = GENERATE(false, true) ? ssd : "";
  Start(ssd);
  Store(50);
  ReplaceTree(data, image);
  const std::set<uint64_t> in_image = stored;
  SECTION("by one record") { REQUIRE(Delete(*node, {Fragment(3)}).ok()); }
  SECTION("by compacted segments") { Churn(); }
  SECTION("by a run") {
    Start(ssd);
    Churn();
  }
  node.reset();
  ReplaceTree(image, data);
  stored = in_image;
  CHECK(Start(place));
  CHECK(node->Status().fragments() == 50);
}

TEST_CASE_METHOD(TwoDisks, "copies of a data disk never share an index") {
  Start(ssd);
  Store(20);
  node.reset();
  ReplaceTree(data, image);
  Start(ssd);
  LocalDataNodeOptions copy = Options(ssd);
  copy.node.directory = image;
  CHECK_THAT(LocalDataNode::Open(copy).status().ToString(),
             Catch::Contains("index_dir: ") && Catch::Contains("is used by another process"));
  Store(60);
  node.reset();
  REQUIRE(Delete(*OpenNode(copy), {Fragment(1)}).ok());
  CHECK(Start(ssd));
}

TEST_CASE_METHOD(TwoDisks, "nodes share index_dir, and an empty data disk leaves the old index") {
  Start(ssd);
  Store(40);
  LocalDataNodeOptions second = Options(ssd);
  second.node.node_id = 8;
  second.node.directory = root.path() + "/second";
  CHECK(OpenNode(second)->Status().fragments() == 0);
  node.reset();
  std::filesystem::rename(data, image);
  {
    const CapturedLog log;
    CHECK(OpenNode(Options(ssd))->Status().fragments() == 0);
    CHECK(log.Has("datastore.index_of_another_disk"));
  }
  CHECK(Places(ssd).size() == 3);
  ReplaceTree(image, data);
  CHECK_FALSE(Start(ssd));
}

TEST_CASE_METHOD(TwoDisks, "an interrupted move of the index is repeated") {
  const std::string place = GENERATE(false, true) ? ssd : "";
  Start("");
  Store(40);
  node.reset();
  SECTION("outwards, before the old index is removed") {
    ReplaceTree(data + "/index", image);
    Start(ssd);
    node.reset();
    ReplaceTree(image, data + "/index");
    ReplaceTree(image, Places(ssd).at(0) + "/index.tmp");
  }
  SECTION("inwards, during the copy") {
    Start(ssd);
    node.reset();
    std::filesystem::create_directories(data + "/index.tmp/part");
  }
  CHECK_FALSE(Start(place));
  CHECK_FALSE(std::filesystem::exists(data + "/index.tmp"));
}

TEST_CASE_METHOD(TwoDisks, "a damaged index is rebuilt, not moved") {
  Start("");
  Store(40);
  node.reset();
  REQUIRE(WriteFileDurably(Index::DamageMark(data + "/index"), "").ok());
  CHECK(Start(ssd));
  CHECK_FALSE(Start(""));
}

TEST_CASE_METHOD(TwoDisks, "a full index disk refuses puts, and deletes go on") {
  MemoryFileSystem index_files;
  LocalDataNodeOptions options = Options(ssd);
  options.node.reserve_bytes = 1'000;
  options.index_files = &index_files;
  node = OpenNode(options);
  Store(3);
  const CapturedLog log;
  index_files.SetFreeBytes(999);
  CHECK(absl::IsResourceExhausted(Put(*node, Fragment(9), "more")));
  CHECK(log.Has(ssd));
  const pb::DataNodeStatus status = node->Status();
  CHECK((status.full() && status.index_full() && status.low_space() && !status.failing()));
  CHECK(status.index_free_bytes() == 999);
  CHECK(status.free_bytes() > 1'000);
  CHECK(Delete(*node, {Fragment(1)}).ok());
  index_files.SetFreeBytes(1'250);
  CHECK(Put(*node, Fragment(9), "more").ok());
  CHECK_FALSE(node->Status().full());
  node.reset();  // before `index_files`
}

// The segments lose what was not synced. The index keeps all or loses what was not flushed.
TEST_CASE_METHOD(TwoDisks, "no loss of power puts the index ahead of the segments") {
  const bool index_loses = GENERATE(false, true);
  MemoryFileSystem files;
  LocalDataNodeOptions options = Options(ssd);
  options.files = &files;
  node = OpenNode(options);
  const CapturedLog log;
  SleepingPacer pace(uint64_t{1} << 40);
  for (int calls = 1; calls <= 60; ++calls) {
    CAPTURE(calls);
    files.StopAfter(calls);
    for (; !files.stopped(); ++next) {
      if (Put(*node, Fragment(next), TestBytes(1'000, next)).ok()) stored.insert(next);
      if (next % 4 != 0 && stored.erase(next - 8) > 0) {
        Delete(*node, {Fragment(next - 8)}).IgnoreError();
      }
      node->compactor().Step(&pace).IgnoreError();
    }
    if (index_loses) node->CrashOnDestruction();
    node.reset();
    files.Restart(MemoryFileSystem::Unsynced::kTorn, static_cast<uint64_t>(calls));
    node = OpenNode(options);
    CheckTotals(*node);
    for (const uint64_t number : stored) {
      REQUIRE(Get(*node, Fragment(number), 0, 1'000).value() == TestBytes(1'000, number));
    }
  }
  CHECK_FALSE(log.Has(kRebuilding));
  node.reset();  // before `files`
}

}  // namespace openefs::datastore
