// Overwritten and appended data gives its space back, also while clients go on writing.
#include <catch2/catch.hpp>
#include <functional>
#include <random>
#include <set>

#include "absl/strings/str_join.h"
#include "common/blob_ids.h"
#include "common/limits.h"
#include "metadata/schema/keys.h"
#include "metadata/schema/merges.h"
#include "tests/metadata/ops/shell.h"

namespace openefs::metadata {
namespace {

// One file, and the bytes that it must have.
struct ChurnedFile {
  struct Footprint {
    uint64_t blob_bytes = 0;  // of all blobs that the file keeps alive
    uint64_t inline_bytes = 0;
  };

  ChurnedFile() { REQUIRE(shell.MakeFile("f") == pb::FS_OK); }

  void Write(uint64_t offset, uint32_t length) {
    std::string bytes(length, static_cast<char>('a' + ++writes % 26));
    REQUIRE((length <= kInlineBytes ? shell.WriteInline("f", offset, bytes)
                                    : shell.WriteBlob("f", offset, length, &bytes)) == pb::FS_OK);
    model.resize(std::max<size_t>(model.size(), offset + length));
    model.replace(offset, length, bytes);
  }
  void Truncate(uint64_t size) {
    REQUIRE(shell.Truncate("f", size) == pb::FS_OK);
    model.resize(size);
  }
  void PassSeconds(int64_t seconds) { shell.wall_time_ns += seconds * 1'000'000'000; }

  // A round of the job, with a client's work between its list and its commits.
  void MergeAround(const std::function<void()>& client) {
    const pb::MergesResult list = shell.ListMerges();
    client();
    for (const auto& merge : list.merges()) {
      copied_bytes += shell.Bytes(merge.plan()).size();
      if (merge.has_plan()) ++(shell.CommitMerge(merge).write().has_kept_blob() ? kept : refused);
      if (merge.offset() == UINT64_MAX) shell.CommitMerge(merge);
    }
  }
  void Settle() {
    PassSeconds(62);
    shell.MergeAll();
  }

  Footprint Verify() {
    std::string bytes;
    REQUIRE(shell.ReadFile("f", 0, 8 * kMaxIoBytes, &bytes) == pb::FS_OK);
    const bool same = bytes == model;
    REQUIRE(same);
    REQUIRE(absl::StrJoin(shell.Check().problems, "\n").empty());
    Footprint footprint;
    std::set<BlobId> seen;
    const auto snapshot = shell.machine().Snapshot();
    const std::string extents = keys::Extents(kTestFs, shell.MustStat("f").file().inode());
    for (auto it = snapshot->Scan(extents, PrefixEnd(extents)); it->Valid(); it->Next()) {
      pb::ExtentRecord extent;
      REQUIRE(ParseRecord(it->Value(), &extent));
      footprint.inline_bytes += extent.inline_data().size();
      if (extent.has_blob() && seen.insert(FromProto(extent.blob().id())).second) {
        footprint.blob_bytes += extent.blob().blob_length();
      }
    }
    return footprint;
  }

  Shell shell{MakeMemoryKv()};
  std::string model;
  int writes = 0;
  int kept = 0;
  int refused = 0;
  uint64_t copied_bytes = 0;
};

TEST_CASE("large writes that overlap keep no more than their file needs") {
  const uint64_t stride = GENERATE(32 << 10, 300'000, 700'000);
  ChurnedFile file;
  for (uint64_t at = 0; at <= uint64_t{3} * kMaxIoBytes; at += stride) file.Write(at, kMaxIoBytes);
  REQUIRE(file.Verify().blob_bytes > file.model.size() * 5 / 4);
  file.Settle();
  CHECK(file.Verify().blob_bytes <= file.model.size() * 5 / 4);
}

TEST_CASE("a truncation frees the rest of its blob") {
  ChurnedFile file;
  file.Write(0, kMaxIoBytes);
  file.Truncate(20'000);
  SECTION("once the file is idle") {
    file.Settle();
    CHECK(file.Verify().blob_bytes == 20'000);
  }
  SECTION("and a removed file leaves the queue") {
    REQUIRE(file.shell.Remove("f") == pb::FS_OK);
    CHECK(file.shell.Check().Clean());
  }
}

TEST_CASE("blobs that are mostly in use are not copied, wherever they begin") {
  ChurnedFile file;
  for (uint64_t i = 0; i < 4; ++i) file.Write(500'000 + i * (kMaxIoBytes - 100), kMaxIoBytes);
  file.PassSeconds(62);
  REQUIRE(file.shell.ListMerges().merges_size() == 1);
  CHECK(file.shell.MergeAll() == 0);
}

TEST_CASE("a log that gets a line every 20 s leaves the metadata disks, each byte once") {
  ChurnedFile file;
  for (int line = 0; line < 3'000; ++line) {
    file.PassSeconds(20);
    file.MergeAround([&] { file.Write(file.model.size(), 500); });
  }
  CHECK(file.Verify().inline_bytes < 2 * kSmallWriteBytes);
  CHECK(file.copied_bytes <= file.model.size());
  CHECK(file.refused == 0);
}

TEST_CASE("a page that is written all the time keeps no other range from being reclaimed") {
  ChurnedFile file;
  for (uint64_t i = 0; i < 12; ++i) file.Write(i * 250'000, kMaxIoBytes);
  for (int round = 0; round < 40; ++round) {
    file.PassSeconds(10);
    file.MergeAround([&] { file.Write(0, 4'096); });
  }
  CHECK(file.refused > 0);
  // Five blobs reach into the first MiB.
  CHECK(file.Verify().blob_bytes <= file.model.size() + uint64_t{4} * kMaxIoBytes);
}

TEST_CASE("rewrites that race with writes and truncations change no byte") {
  const uint32_t seed = GENERATE(1U, 2U, 3U);
  CAPTURE(seed);
  std::mt19937 random(seed);
  ChurnedFile file;
  const auto change = [&] {
    const uint64_t at = random() % (kMaxIoBytes + 200'000);
    if (random() % 20 != 0)
      return file.Write(at, 1 + random() % (random() % 2 == 0 ? 6'000 : 150'000));
    const uint64_t size = file.model.size();
    file.Truncate(at);
    if (random() % 2 == 0) file.Truncate(size);
  };
  for (int round = 0; round < 300; ++round) {
    file.PassSeconds(random() % 30 == 0 ? 70 : 30);
    file.MergeAround(change);
    if (round % 4 == 0) file.Verify();
  }
  CHECK(file.kept > 0);
  CHECK(file.refused > 0);
  file.Settle();
  CHECK(file.Verify().blob_bytes <= file.model.size() * 5 / 4);
}

}  // namespace
}  // namespace openefs::metadata
