// Large fragments are written past the page cache, and leave the same log as all others.
#include <catch2/catch.hpp>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <vector>

#include "common/random.h"
#include "datastore/node/segment_appender.h"
#include "tests/datastore/check_totals.h"
#include "tests/datastore/node_driver.h"
#include "tests/disk/memory_file_system.h"

namespace openefs::datastore {
namespace {

using Stored = std::map<uint64_t, std::string>;

LocalDataNodeOptions RoomyOptions(const TestDirectory& directory, FileSystem* files) {
  LocalDataNodeOptions options = NodeOptions(directory.path(), files);
  options.node.segment_bytes = 4 * uint64_t{kDirectBytes};
  return options;
}

std::string Contents(File& file) {
  std::string bytes(file.Size().value(), '\0');
  REQUIRE(file.ReadAt(0, bytes.data(), bytes.size()).value() == bytes.size());
  return bytes;
}

// Appends `bytes` in two pieces, to the file and to `log`.
void AppendToBoth(SegmentAppender& appender, File& file, std::string bytes, bool is_direct,
                  std::string* log) {
  const size_t half = bytes.size() / 2;
  const std::vector<iovec> pieces = {{bytes.data(), half},
                                     {bytes.data() + half, bytes.size() - half}};
  REQUIRE(appender.Append(file, log->size(), pieces, is_direct).ok());
  *log += bytes;
}

void CheckHoldsLog(File& file, const std::string& log) {
  const std::string contents = Contents(file);
  const bool begins_with_log = contents.starts_with(log);
  REQUIRE(begins_with_log);
  CHECK(contents.find_first_not_of('\0', log.size()) == std::string::npos);
  CHECK(contents.size() < log.size() + kDirectAlign);
}

// Large after small, large after large, small after large, and a new segment.
Stored PutLargeAndSmall(LocalDataNode& node, uint64_t first) {
  Stored acknowledged;
  uint64_t number = first;
  for (const uint32_t size :
       {900U, kDirectBytes, kDirectBytes + 777, 300U, 5'000U, kDirectBytes + 1, kDirectBytes + 2}) {
    const std::string bytes = TestBytes(size, ++number);
    if (Put(node, Fragment(number), bytes).ok()) acknowledged[number] = bytes;
  }
  return acknowledged;
}

void CheckHas(LocalDataNode& node, const Stored& stored) {
  for (const auto& [number, bytes] : stored) {
    const auto got = Get(node, Fragment(number), 0, static_cast<uint32_t>(bytes.size()));
    INFO("fragment " << number << ": " << got.status().ToString());
    const bool is_same = got.ok() && *got == bytes;
    REQUIRE(is_same);
  }
  CHECK(node.Status().corrupt_blocks() == 0);
  CheckTotals(node);
}

void Kill(std::unique_ptr<LocalDataNode> node) { node->CrashOnDestruction(); }

}  // namespace

TEST_CASE("direct writes: appends of any size and either kind leave their bytes, and then zeros") {
  const bool is_real = GENERATE(false, true);
  CAPTURE(is_real);
  const TestDirectory directory(std::filesystem::temp_directory_path());
  MemoryFileSystem memory;
  FileSystem* const files = is_real ? PosixFileSystem() : &memory;
  const auto file = files->Open(directory.path() + "/segment").value();
  SeededRandom random(1);
  SegmentAppender appender;
  std::string log;
  for (uint64_t i = 0; i < 200; ++i) {
    const bool ends_on_page = random.Next64() % 8 == 0;
    const size_t size =
        ends_on_page ? 2 * kDirectAlign - log.size() % kDirectAlign : 1 + random.Next64() % 9'000;
    AppendToBoth(appender, *file, TestBytes(size, i), random.Next64() % 2 == 0, &log);
    CheckHoldsLog(*file, log);
  }
  AppendToBoth(appender, *file, TestBytes(kMaxFragmentBytes + 1, 0), true, &log);
  AppendToBoth(appender, *file, "end", false, &log);
  CheckHoldsLog(*file, log);
}

TEST_CASE("direct writes: a last page that cannot be read is not written over") {
  MemoryFileSystem files;
  const auto file = files.Open("segment").value();
  SegmentAppender appender;
  std::string log;
  AppendToBoth(appender, *file, "acknowledged", false, &log);
  files.SetAllUnreadable(true);
  AppendToBoth(appender, *file, TestBytes(kDirectBytes, 1), true, &log);
  files.SetAllUnreadable(false);
  CheckHoldsLog(*file, log);
}

TEST_CASE("direct writes: they go to the open file, and never to another one of its name") {
  const TestDirectory directory(std::filesystem::temp_directory_path());
  const std::string path = directory.path() + "/segment";
  const auto file = PosixFileSystem()->Open(path).value();
  std::filesystem::rename(path, path + ".moved");
  std::ofstream(path) << "other";
  SegmentAppender appender;
  std::string log;
  AppendToBoth(appender, *file, TestBytes(kDirectBytes, 1), true, &log);
  CheckHoldsLog(*file, log);
  CHECK(std::filesystem::file_size(path) == 5);
}

TEST_CASE("direct writes: only large fragments pass the cache, where the file system lets them") {
  const bool is_refused = GENERATE(false, true);
  const TestDirectory directory;
  MemoryFileSystem files;
  files.RefuseDirectWrites(is_refused);
  const LocalDataNodeOptions options = RoomyOptions(directory, &files);
  auto node = OpenNode(options);
  REQUIRE(Put(*node, Fragment(100), TestBytes(kDirectBytes - 1, 1)).ok());
  REQUIRE(Delete(*node, {Fragment(100)}).ok());
  CHECK(files.direct_written_bytes() == 0);
  const Stored stored = PutLargeAndSmall(*node, 0);
  REQUIRE(stored.size() == 7);
  CHECK(files.direct_written_bytes() / kDirectBytes == (is_refused ? 0 : 4));
  CheckHas(*node, stored);
  // A replay of all segments takes any gap between records for damage, also in earlier releases.
  Kill(std::move(node));
  std::filesystem::remove_all(directory.path() + "/index");
  CheckHas(*OpenNode(options), stored);
}

TEST_CASE("direct writes: power may be lost at every write and sync") {
  using Unsynced = MemoryFileSystem::Unsynced;
  const Unsynced unsynced = GENERATE(Unsynced::kLost, Unsynced::kKept, Unsynced::kTorn);
  int calls = 0;
  for (bool has_stopped = true; has_stopped;) {
    ++calls;
    CAPTURE(unsynced, calls);
    const TestDirectory directory;
    MemoryFileSystem files;
    const LocalDataNodeOptions options = RoomyOptions(directory, &files);
    auto node = OpenNode(options);
    files.StopAfter(calls);
    Stored stored = PutLargeAndSmall(*node, 0);
    has_stopped = files.stopped();
    Kill(std::move(node));
    files.Restart(unsynced, static_cast<uint64_t>(calls));
    node = OpenNode(options);
    stored[100] = TestBytes(kDirectBytes, 100);
    REQUIRE(Put(*node, Fragment(100), stored[100]).ok());
    CheckHas(*node, stored);
  }
  CHECK(calls > 14);
}

TEST_CASE("direct writes: a disk that fills up within one loses nothing, and goes on") {
  const TestDirectory directory;
  MemoryFileSystem files;
  const LocalDataNodeOptions options = RoomyOptions(directory, &files);
  auto node = OpenNode(options);
  Stored stored = {{1, TestBytes(kDirectBytes, 1)}, {2, TestBytes(kDirectBytes, 2)}};
  files.SetCapacity(kDirectBytes + 3 * kDirectAlign);
  REQUIRE(Put(*node, Fragment(1), stored[1]).ok());
  CHECK(absl::IsResourceExhausted(Put(*node, Fragment(2), stored[2])));
  CHECK_FALSE(node->Status().failing());
  files.SetCapacity(uint64_t{1} << 30);
  REQUIRE(Put(*node, Fragment(2), stored[2]).ok());
  Kill(std::move(node));
  files.Restart(MemoryFileSystem::Unsynced::kLost, 0);
  CheckHas(*OpenNode(options), stored);
}

}  // namespace openefs::datastore
