// What one bad bit or sector costs a copy of the mirror.
#include <catch2/catch.hpp>
#include <filesystem>
#include <random>
#include <string>
#include <vector>

#include "common/files.h"
#include "metadata/mirror/parity.h"
#include "replication/log/log_archive.h"
#include "replication/log/segment.h"
#include "tests/common/temp_dir.h"

namespace openefs::metadata {
namespace {

constexpr size_t kBlock = size_t{64} << 10;

std::string ContentOf(const std::string& path) { return ReadSmallFile(path, SIZE_MAX).value(); }

std::string NoiseOf(size_t size, std::mt19937_64& random) {
  std::string bytes(size, '\0');
  for (char& byte : bytes) byte = static_cast<char>(random());
  return bytes;
}

void Spoil(const std::string& path, size_t offset, size_t length = 1) {
  std::string bytes = ContentOf(path).substr(offset, length);
  for (char& byte : bytes) byte = static_cast<char>(byte ^ 1);
  REQUIRE(
      PosixFileSystem()->Open(path).value()->WriteAt(offset, {{bytes.data(), bytes.size()}}).ok());
}

std::vector<std::string> EntriesIn(const std::string& directory) {
  std::vector<std::string> found;
  const auto note = [&found](GroupId, const replication::raft::Entry& entry) {
    found.push_back(*entry.data);
    return absl::OkStatus();
  };
  REQUIRE(replication::ScanLog(directory, nullptr, note).ok());
  return found;
}

}  // namespace

TEST_CASE("parity restores a sector anywhere in a file of any size") {
  std::mt19937_64 random(1);
  const TempDir directory;
  const std::string path = directory / "file";
  for (const size_t size :
       {size_t{1}, size_t{100}, kBlock, kBlock + 1, 16 * kBlock, 17 * kBlock + 5}) {
    const std::string content = NoiseOf(size, random);
    const std::string parity = directory / std::to_string(size);
    REQUIRE(WriteFileDurably(path, content).ok());
    REQUIRE(WriteParity(path, parity).ok());
    CHECK(MendFromParity(path, parity).value() == 0);
    for (const size_t offset : {size_t{0}, random() % size, random() % size, size - 1}) {
      CAPTURE(size, offset);
      Spoil(path, offset / 4'096 * 4'096, 4'096);
      CHECK(MendFromParity(path, parity).value() == 1);
      REQUIRE((ContentOf(path) == content));
    }
  }
}

TEST_CASE("parity that cannot help leaves the file as it is") {
  std::mt19937_64 random(2);
  const TempDir directory;
  const std::string path = directory / "file";
  const std::string parity = directory / "parity";
  REQUIRE(WriteFileDurably(path, NoiseOf(3 * kBlock, random)).ok());
  REQUIRE(WriteParity(path, parity).ok());
  SECTION("a checksum is damaged") { Spoil(parity, 5); }
  SECTION("the sum and a block are damaged") {
    Spoil(parity, 1'000);
    Spoil(path, 7);
  }
  SECTION("two blocks of a stripe are damaged") {
    Spoil(path, 7);
    Spoil(path, kBlock + 9);
  }
  const std::string before = ContentOf(path);
  CHECK(MendFromParity(path, parity).value() == 0);
  CHECK((ContentOf(path) == before));
}

TEST_CASE("an archive loses no entry to damage in a segment or in its twin") {
  std::mt19937_64 random(3);
  const TempDir directory;
  replication::LogArchive archive(directory.path(), nullptr);
  std::vector<std::string> written;
  for (uint64_t index = 1; index <= 20; ++index) {
    written.push_back(NoiseOf(1 + random() % 600, random));
    const replication::raft::Entry entry{
        .index = index, .term = 1, .data = std::make_shared<std::string>(written.back())};
    REQUIRE(archive.Append({{1, {entry}}}).ok());
  }
  const std::string segment = directory / replication::Segment::FileName(1);
  // The last write has not been repeated, as after a crash.
  CHECK((EntriesIn(directory.path()) == written));
  CHECK(replication::MendArchive(directory.path()).value() == 0);

  const std::string content = ContentOf(segment);
  const std::string twin = segment + ".twin";
  std::filesystem::resize_file(twin, content.size() + 64);  // the test is quicker with few zeros
  for (int trial = 0; trial < 40; ++trial) {
    const std::string& path = trial % 2 == 0 ? segment : twin;
    const size_t frames = content.size() - replication::kSegmentHeaderBytes;
    const size_t offset =
        trial < 2 ? 10 : replication::kSegmentHeaderBytes + random() % (frames - 8);
    CAPTURE(path, offset);
    Spoil(path, offset, 8);
    CHECK((EntriesIn(directory.path()) == written));
    CHECK(replication::MendArchive(directory.path()).value() == 1);
    CHECK((ContentOf(segment) == ContentOf(twin).substr(0, content.size())));
  }
}

}  // namespace openefs::metadata
