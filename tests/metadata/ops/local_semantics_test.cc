// Where the RFCs leave a choice, programs rely on what a local Linux file system does. Each case
// also pins the result at feature version 28, which replicas of that release must agree with.
#include <algorithm>
#include <catch2/catch.hpp>
#include <functional>
#include <map>
#include <random>
#include <string>
#include <vector>

#include "common/limits.h"
#include "metadata/rules.h"
#include "metadata/schema/extents.h"
#include "tests/metadata/engines.h"
#include "tests/metadata/ops/minor_two_shell.h"

namespace openefs::metadata::minor_two {
namespace {

constexpr uint64_t kLocalBlock = 4'096;

Shell ShellWithFiles(uint32_t rules) {
  Shell shell(MakeMemoryKv(), rules);
  for (const char* name : {"file", "source"}) REQUIRE(shell.MakeFile(name, 0666) == pb::FS_OK);
  return shell;
}

// lseek on a file system that allocates whole blocks.
uint64_t LocalSeek(const std::vector<bool>& allocated, uint64_t size, uint64_t offset, bool hole) {
  if (offset >= size) return kNothingFound;
  for (uint64_t block = offset / kLocalBlock; block * kLocalBlock < size; ++block) {
    if (allocated[block] != hole) return std::max(offset, block * kLocalBlock);
  }
  return hole ? size : kNothingFound;
}

TEST_CASE("local semantics: SEEK reports whole blocks, also before an upgrade is finalized") {
  Shell shell = ShellWithFiles(GENERATE(kRulesMinorTwo, kNewestRules));
  const uint64_t seed = GENERATE(range(1, 9));
  std::mt19937_64 random(seed);
  const uint64_t size = 12 * kLocalBlock + seed % 3;
  REQUIRE(shell.Truncate("file", size) == pb::FS_OK);
  std::vector<bool> allocated(size / kLocalBlock + 1);
  // Up to two bytes from the edge or the middle of a block.
  const auto pick = [&] {
    return (random() % 25 * kLocalBlock / 2 + size - 2 + random() % 5) % size;
  };
  for (int writes = 0; writes < 6; ++writes) {
    const uint64_t begin = pick();
    const uint64_t end = std::min(size, begin + (writes % 2 == 0 ? 1 : kLocalBlock));
    REQUIRE(shell.WriteInline("file", begin, std::string(end - begin, 'x')) == pb::FS_OK);
    allocated[begin / kLocalBlock] = allocated[(end - 1) / kLocalBlock] = true;
    for (const uint64_t offset : {uint64_t{0}, begin, end, size - 1, size, pick(), pick()}) {
      CAPTURE(seed, writes, offset);
      CHECK(Find(shell, "file", offset, false) == LocalSeek(allocated, size, offset, false));
      CHECK(Find(shell, "file", offset, true) == LocalSeek(allocated, size, offset, true));
    }
  }
}

TEST_CASE("local semantics: SEEK inside a log entry follows the feature version") {
  const uint32_t rules = GENERATE(kRulesMinorTwo, kNewestRules);
  Shell shell = ShellWithFiles(rules);
  REQUIRE(shell.WriteInline("file", 0, "abc") == pb::FS_OK);
  pb::SegmentRequest request = shell.At("file");
  *request.add_operations() = Allocate(0, 3 * kLocalBlock);
  *request.add_operations() = Seek(0, true);
  CHECK(shell.Apply(request).results().rbegin()->seek().offset() ==
        (rules == kRulesMinorTwo ? 3 : kLocalBlock));
}

TEST_CASE("local semantics: SEEK gets past a block with too many dead extents") {
  Shell shell = ShellWithFiles(kNewestRules);
  std::string bytes;
  for (uint64_t i = 0; i < kMaxExtentsPerRead + 100; ++i) {
    REQUIRE(shell.WriteBlob("file", kLocalBlock + i, 1, &bytes) == pb::FS_OK);
  }
  REQUIRE(shell.Truncate("file", 0) == pb::FS_OK);
  REQUIRE(shell.Truncate("file", 3 * kLocalBlock) == pb::FS_OK);
  CHECK(Find(shell, "file", 0, false) == kLocalBlock);
  CHECK(Find(shell, "file", kLocalBlock, true) == 2 * kLocalBlock);
  shell.PurgeAll();
  CHECK(Find(shell, "file", 0, false) == kNothingFound);
}

TEST_CASE("local semantics: a change by a user outside the file's group clears setgid") {
  constexpr uint32_t kUser = 1'000;
  constexpr uint32_t kGroup = 50;
  const uint32_t rules = GENERATE(kRulesMinorTwo, kNewestRules);
  Shell shell = ShellWithFiles(rules);
  REQUIRE(shell.WriteInline("source", 0, "data") == pb::FS_OK);
  const std::map<std::string, std::function<pb::FsError()>> changes = {
      {"write", [&] { return shell.WriteInline("file", 0, "x"); }},
      {"truncate", [&] { return shell.Truncate("file", 1); }},
      {"allocate", [&] { return On(shell, "file", Allocate(0, 4)).error(); }},
      {"deallocate", [&] { return On(shell, "file", Deallocate(0, 1)).error(); }},
      {"copy", [&] { return Share(shell, "source", "file", Copy()).error(); }},
      {"clone", [&] { return Share(shell, "source", "file", Clone()).error(); }},
      {"chgrp", [&] { return shell.Chown("file", -1, kUser); }},
  };
  const auto mode_after = [&](const auto& change, uint32_t mode, uint32_t uid, uint32_t group) {
    shell.Become(0, 0);
    REQUIRE(shell.Chown("file", kUser, kGroup) == pb::FS_OK);
    REQUIRE(shell.Chmod("file", mode) == pb::FS_OK);
    shell.Become(uid, uid, {group});
    REQUIRE(change() == pb::FS_OK);
    return shell.MustStat("file").mode();
  };
  for (const auto& [name, change] : changes) {
    INFO(name);
    CHECK(mode_after(change, 06666, kUser, kUser) == (rules == kRulesMinorTwo ? 02666 : 0666));
    CHECK(mode_after(change, 06666, kUser, kGroup) == 02666);
    CHECK(mode_after(change, 06676, kUser, kGroup) == 0676);
    CHECK(mode_after(change, 06666, 0, 0) == (name == "chgrp" ? 02666 : 06666));
  }
}

TEST_CASE("local semantics: only the owner sets the creation time") {
  const uint32_t rules = GENERATE(kRulesMinorTwo, kNewestRules);
  Shell shell = ShellWithFiles(rules);
  const bool is_ignored = rules == kRulesMinorTwo;
  const pb::Attributes before = shell.MustStat("file");
  pb::AttributeChange change;
  change.mutable_btime()->set_seconds(-5);
  REQUIRE(shell.SetAttr("file", change) == pb::FS_OK);
  CHECK(shell.MustStat("file").btime().seconds() == (is_ignored ? before.btime().seconds() : -5));
  CHECK((shell.MustStat("file").change() == before.change()) == is_ignored);
  shell.Become(1'000, 1'000);
  CHECK(shell.SetAttr("file", change) == (is_ignored ? pb::FS_OK : pb::FS_PERM));
  change.mutable_btime()->set_nanoseconds(1'000'000'000);
  CHECK(shell.SetAttr("file", change) == (is_ignored ? pb::FS_OK : pb::FS_INVAL));
}

}  // namespace
}  // namespace openefs::metadata::minor_two
