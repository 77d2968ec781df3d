// Files written in pieces become blobs, and nobody notices.
#include <catch2/catch.hpp>
#include <random>

#include "absl/strings/str_join.h"
#include "common/limits.h"
#include "metadata/schema/merges.h"
#include "tests/metadata/engines.h"
#include "tests/metadata/ops/shell.h"

namespace openefs::metadata {
namespace {

constexpr int64_t kQuietNs = static_cast<int64_t>(kQuietMs + 2'000) * 1'000'000;
constexpr uint64_t kPage = 4096;

void RequireClean(Shell& shell) {
  const CheckReport report = shell.Check();
  INFO(absl::StrJoin(report.problems, "\n"));
  REQUIRE(report.Clean());
}

std::string Contents(Shell& shell, const std::string& path) {
  std::string bytes;
  REQUIRE(shell.ReadFile(path, 0, 8 * kMaxIoBytes, &bytes) == pb::FS_OK);
  return bytes;
}

// Pages in no order; gives the file's bytes.
std::string WritePages(Shell& shell, const std::string& path, uint64_t pages) {
  std::string bytes(pages * kPage, '\0');
  for (uint64_t i = 0; i < pages; ++i) {
    const uint64_t at = i * 37 % pages * kPage;  // 37 and the numbers of pages have no factor
    const std::string page(kPage, static_cast<char>('a' + i % 26));
    REQUIRE(shell.WriteInline(path, at, page) == pb::FS_OK);
    bytes.replace(at, kPage, page);
  }
  return bytes;
}

TEMPLATE_LIST_TEST_CASE("a file written in pieces becomes blobs when it is left alone", "",
                        AllEngines) {
  TestType maker;
  Shell shell(maker.Open());
  REQUIRE(shell.MakeFile("f") == pb::FS_OK);
  const std::string bytes = WritePages(shell, "f", 600);  // 2.3 MiB
  REQUIRE(shell.Check().extents == 600);
  const pb::Attributes before = shell.MustStat("f");
  CHECK(shell.MergeAll() == 0);  // it may still be written
  shell.wall_time_ns += kQuietNs;
  CHECK(shell.MergeAll() == 3);
  CHECK(shell.Check().extents == 3);
  CHECK(shell.MustStat("f").SerializeAsString() == before.SerializeAsString());
  CHECK(Contents(shell, "f") == bytes);
  CHECK(shell.ListMerges().merges_size() == 0);
  RequireClean(shell);
}

TEST_CASE("a client's write wins over a merge") {
  Shell shell(MakeMemoryKv());
  REQUIRE(shell.MakeFile("f") == pb::FS_OK);
  std::string bytes = WritePages(shell, "f", 32);
  shell.wall_time_ns += kQuietNs;
  const pb::MergesResult list = shell.ListMerges();
  REQUIRE(list.merges_size() == 1);
  SECTION("that changes bytes") {
    REQUIRE(shell.WriteInline("f", 5000, "newer") == pb::FS_OK);
    bytes.replace(5000, 5, "newer");
  }
  SECTION("that cuts the file") {
    REQUIRE(shell.Truncate("f", 10'000) == pb::FS_OK);
    bytes.resize(10'000);
  }
  CHECK_FALSE(shell.CommitMerge(list.merges(0)).write().has_kept_blob());
  CHECK(Contents(shell, "f") == bytes);
  // The blob is collected.
  shell.wall_time_ns += kQuietNs;
  pb::Operation collect;
  collect.mutable_list_collectable();
  CHECK(shell.Background(collect).collectable().blobs_size() == 1);
  RequireClean(shell);
}

TEST_CASE("a merge whose file is gone leaves nothing") {
  Shell shell(MakeMemoryKv());
  REQUIRE(shell.MakeFile("f") == pb::FS_OK);
  WritePages(shell, "f", 32);
  shell.wall_time_ns += kQuietNs;
  const pb::MergesResult list = shell.ListMerges();
  REQUIRE(shell.Remove("f") == pb::FS_OK);
  CHECK(shell.ListMerges().merges_size() == 0);
  CHECK_FALSE(shell.CommitMerge(list.merges(0)).write().has_kept_blob());
  RequireClean(shell);
}

TEST_CASE("bytes at every other offset become one blob, with zeros between them") {
  Shell shell(MakeMemoryKv());
  REQUIRE(shell.MakeFile("f") == pb::FS_OK);
  std::string bytes;
  for (uint64_t i = 0; i < 3'000; ++i) {
    REQUIRE(shell.WriteInline("f", 2 * i, "x") == pb::FS_OK);
    bytes += std::string("\0x", 2).substr(i == 0 ? 1 : 0);
  }
  REQUIRE(shell.Check().extents == 3'000);
  shell.wall_time_ns += kQuietNs;
  CHECK(shell.MergeAll() > 0);
  CHECK(shell.Check().extents <= kLeastMerged);
  CHECK(Contents(shell, "f") == bytes);
  RequireClean(shell);
}

TEST_CASE("what is in large pieces, or small altogether, is left as it is") {
  Shell shell(MakeMemoryKv());
  std::string blob;
  REQUIRE(shell.MakeFile("large") == pb::FS_OK);
  for (uint64_t i = 0; i < 40; ++i) {
    REQUIRE(shell.WriteBlob("large", i * kSmallWriteBytes, kSmallWriteBytes, &blob) == pb::FS_OK);
  }
  REQUIRE(shell.MakeFile("small") == pb::FS_OK);
  for (int i = 0; i < 4; ++i) REQUIRE(shell.WriteInline("small", 0, "again") == pb::FS_OK);
  shell.wall_time_ns += kQuietNs;
  CHECK(shell.ListMerges().merges_size() == 0);
  // One that was written often is looked at, and found to be in one piece.
  for (int i = 0; i < 40; ++i) REQUIRE(shell.WriteInline("small", 0, "again") == pb::FS_OK);
  shell.wall_time_ns += kQuietNs;
  CHECK(shell.ListMerges().merges_size() == 1);
  CHECK(shell.MergeAll() == 0);
  CHECK(shell.ListMerges().merges_size() == 0);
}

TEST_CASE("a list goes on where the last one ended, also within a file") {
  Shell shell(MakeMemoryKv());
  // Seven pieces in each window are not worth merging: 21,000 extents to look at.
  REQUIRE(shell.MakeFile("long") == pb::FS_OK);
  for (uint64_t i = 0; i < 21'000; ++i) {
    const uint64_t at = i / 7 * kMaxIoBytes + i % 7 * 2 * kPage;
    REQUIRE(shell.WriteInline("long", at, "x") == pb::FS_OK);
  }
  REQUIRE(shell.MakeFile("short") == pb::FS_OK);
  WritePages(shell, "short", 32);
  shell.wall_time_ns += kQuietNs;
  const auto has_run = [](const pb::MergesResult& list) {
    return std::ranges::any_of(list.merges(), &pb::MergesResult::Merge::has_plan);
  };
  const pb::MergesResult first = shell.ListMerges();
  REQUIRE(first.merges_size() == 1);
  CHECK(has_run(shell.ListMerges(first.merges(0).key())));
  int lists = 1;
  while (!has_run(shell.ListMerges()) && lists < 10) ++lists;
  CHECK(lists > 1);
  CHECK(lists < 10);
}

TEST_CASE("merges among writes, truncations and removals of other data") {
  std::mt19937_64 random(7);
  for (int round = 0; round < 20; ++round) {
    Shell shell(MakeMemoryKv());
    REQUIRE(shell.MakeFile("f") == pb::FS_OK);
    std::string model;
    const auto write = [&](uint64_t at, const std::string& bytes) {
      if (model.size() < at + bytes.size()) model.resize(at + bytes.size());
      model.replace(at, bytes.size(), bytes);
    };
    for (int step = 0; step < 300; ++step) {
      const uint64_t at = random() % (3 * kMaxIoBytes / 2);
      std::string bytes(1 + random() % (2 * kPage), static_cast<char>('a' + step % 26));
      if (random() % 20 == 0) {
        REQUIRE(shell.WriteBlob("f", at, 200'000, &bytes) == pb::FS_OK);
        write(at, bytes);
      } else if (random() % 60 == 0) {
        REQUIRE(shell.Truncate("f", at) == pb::FS_OK);
        model.resize(at);
      } else {
        REQUIRE(shell.WriteInline("f", at, bytes) == pb::FS_OK);
        write(at, bytes);
      }
      if (random() % 50 != 0) continue;
      shell.wall_time_ns += kQuietNs;
      shell.MergeAll();
      REQUIRE(Contents(shell, "f") == model);
    }
    RequireClean(shell);
  }
}

}  // namespace
}  // namespace openefs::metadata
