// Clones and snapshots keep sharing their bytes, whatever the background jobs do.
#include <catch2/catch.hpp>
#include <cstdlib>
#include <random>

#include "absl/strings/str_cat.h"
#include "common/blob_ids.h"
#include "metadata/contract/rewrite_commit.h"
#include "metadata/fsck/check.h"
#include "tests/common/seeds.h"
#include "tests/metadata/store/aged_engine.h"
#include "tests/transfer/tended_volume.h"

namespace openefs::transfer_test {
namespace {

using metadata::KeyTag;
using ByClass = std::map<StorageClass, uint64_t>;

constexpr uint64_t kBlobPages = 256;
constexpr uint64_t kImageBytes = 2 * kBlobPages * kPage;
constexpr uint32_t kVersionThatCopies = 28;
constexpr double kMostOverhead = 1.5;

std::string CloneName(uint64_t number) { return absl::StrCat("/", number); }

void MakeClones(TendedVolume& fs, int clones) {
  for (const uint64_t page : {uint64_t{0}, kBlobPages}) fs.Write("/0", page, kBlobPages);
  for (int i = 1; i <= clones; ++i) fs.Clone("/0", CloneName(i));
}

class SharingWalk {
 public:
  SharingWalk(TendedVolume* fs, uint64_t seed) : fs_(*fs), random_(seed) {}

  // Returns the highest overhead at rest.
  double Run(int rounds) {
    MakeClones(fs_, kFiles - 1);
    double worst = 0;
    for (int round = 0; round < rounds; ++round) {
      for (int step = 0; step < 6; ++step) Below(3) == 0 ? Share() : Change();
      fs_.on_copy = [this, left = 2]() mutable {
        if (Below(3) == 0 && left-- > 0) Change();
      };
      if (round % 3 == 1) fs_.PassDays(static_cast<int>(1 + Below(35)));
      if (round % 3 == 2) REQUIRE(fs_.RotateKey());
      fs_.Settle();
      fs_.on_copy = nullptr;
      fs_.Settle();
      worst = std::max(worst, fs_.CheckedOverhead());
    }
    return worst;
  }

 private:
  static constexpr int kFiles = 6;

  uint64_t Below(uint64_t bound) { return random_() % bound; }

  void Change() {
    const std::string path = CloneName(Below(kFiles));
    const uint64_t page = Below(2 * kBlobPages);
    switch (Below(8)) {
      case 0:
        return fs_.Remove(path);
      case 1:
        return fs_.Truncate(path, page);
      case 2:
      case 3:
        return fs_.Punch(path, page, 1 + Below(kBlobPages));
      case 4:
        return fs_.Write(path, page, 1 + Below(kBlobPages));
      case 5:
        if (fs_.files.contains(path)) fs_.Use(path);
        return;
      default:
        for (int i = 0; i < 16; ++i) fs_.Write(path, Below(2 * kBlobPages), 1);
    }
  }

  void Share() {
    if (Below(2) == 0) {
      if (fs_.snapshots.size() <= Below(4)) return fs_.Snapshot();
      const size_t index = Below(fs_.snapshots.size());
      return Below(3) == 0 ? fs_.Restore(index) : fs_.DeleteSnapshot(index);
    }
    const std::string from = CloneName(Below(kFiles));
    const std::string to = CloneName(Below(kFiles));
    if (!fs_.files.contains(from) || fs_.files[from].empty()) return;
    if (from != to && Below(2) == 0) return fs_.Clone(from, to);
    const uint64_t size = fs_.files[from].size();
    const uint64_t page = Below(size);
    const uint64_t pages = 1 + Below(std::min(size - page, kBlobPages / 2));
    fs_.Copy(from, page, to, from == to ? page + pages : Below(2 * kBlobPages), pages);
  }

  TendedVolume& fs_;
  std::mt19937_64 random_;
};

TEST_CASE("sharing: random histories store little more than their distinct bytes", "[model]") {
  double worst = 0;
  for (const int seed : SeedsToRun(0, 6)) {
    INFO("seed " << seed);
    TendedVolume fs(metadata::kNewestRules, seed % 3 == 2 ? 2 : 1);
    if (seed % 2 == 1) fs.EnablePacking();
    for (pb::PlacementGroup& group : *fs.cluster->mutable_map()->mutable_placement_groups()) {
      if (seed % 4 < 2) group.set_code(pb::RS_3_3);  // cold blobs are wide
    }
    worst = std::max(worst, SharingWalk(&fs, seed).Run(12));
    REQUIRE(worst <= kMostOverhead);
    CHECK(fs.Measure().keys.size() <= 1);
    CHECK(fs.Rows(KeyTag::kRelocationQueue) == 0);
    fs.volume.DeleteAndRequireNoRows();
    CHECK(fs.Rows(KeyTag::kBackReference) == 0);
  }
  if (std::getenv("OPENEFS_SEEDS") != nullptr)
    WARN("the highest ratio of stored to distinct bytes was " << worst);
}

TEST_CASE("sharing: the same holds on an aged store") {
  metadata::AgedEngine aged;
  TendedVolume fs(metadata::kNewestRules, 1, aged.Open(1));
  CHECK(SharingWalk(&fs, 100).Run(3) <= kMostOverhead);
}

TEST_CASE("sharing: the model notices the copies that feature version 28 makes") {
  double worst = 0;
  for (int seed = 0; seed < 6 && worst <= kMostOverhead; ++seed) {
    TendedVolume fs(kVersionThatCopies);
    worst = SharingWalk(&fs, seed).Run(6);
  }
  CHECK(worst > kMostOverhead);
}

TEST_CASE("sharing: clones change their class and key as one") {
  const uint32_t cloned_under =
      GENERATE(as<uint32_t>(), kVersionThatCopies, metadata::kNewestRules);
  TendedVolume fs(cloned_under);
  fs.Write("/0", 0, 8);
  for (int i = 1; i < 300; ++i) fs.Clone("/0", CloneName(i));  // more than one entry repoints
  fs.Snapshot();
  fs.world.names.Run(
      {ParseOperation(absl::StrCat("raise_rules { version: ", metadata::kNewestRules, " }"))});
  fs.Remove("/1");
  fs.PassDays(8);
  CHECK(fs.Measure().in_class == ByClass{{StorageClass::kInfrequentAccess, 8 * kPage}});
  CHECK(fs.RotateKey());
  CHECK(fs.Measure().keys == std::set{1});
  CHECK(fs.CheckedOverhead() == 1);
}

TEST_CASE("sharing: shared data is in the warmest class that one of its files wants") {
  TendedVolume fs;
  MakeClones(fs, 2);
  const auto is_all_in = [&fs](StorageClass in) {
    fs.Settle();
    return fs.CheckedOverhead() == 1 && fs.Measure().in_class == ByClass{{in, kImageBytes}};
  };
  fs.PassDays(5);
  fs.Use("/1");
  fs.PassDays(5);
  CHECK(is_all_in(StorageClass::kStandard));
  fs.PassDays(5);
  CHECK(is_all_in(StorageClass::kInfrequentAccess));
  fs.PassDays(30);
  CHECK(is_all_in(StorageClass::kArchive));
  fs.Use("/2");
  CHECK(is_all_in(StorageClass::kStandard));
  fs.Remove("/2");
  CHECK(is_all_in(StorageClass::kArchive));
}

TEST_CASE("sharing: a new copy of a cold file brings the data back") {
  TendedVolume fs;
  MakeClones(fs, 0);
  fs.PassDays(8);
  CHECK(fs.Rows(KeyTag::kBackReference) == 0);
  fs.Clone("/0", "/1");
  fs.Settle();
  CHECK(fs.Measure().in_class == ByClass{{StorageClass::kStandard, kImageBytes}});
}

TEST_CASE("sharing: small writes into clones copy nothing, and leave the metadata disks") {
  TendedVolume fs;
  MakeClones(fs, 2);
  for (const char* path : {"/1", "/2"}) {
    for (uint64_t page = 0; page < 2 * kBlobPages; page += 16) fs.Write(path, page, 1);
    fs.Snapshot();
  }
  fs.Settle();
  CHECK(fs.CheckedOverhead() == 1);
  CHECK(fs.Measure().inline_bytes == 0);
}

TEST_CASE("sharing: holes free their space once no clone and no snapshot has the bytes") {
  TendedVolume fs;
  MakeClones(fs, 2);
  fs.Snapshot();
  for (const char* path : {"/1", "/2"}) fs.Punch(path, kBlobPages / 2, kBlobPages);
  fs.Remove("/0");
  fs.Settle();
  CHECK(fs.world.blobs.count() == 2);
  fs.DeleteSnapshot(0);
  fs.Settle();
  CHECK(fs.Measure().bytes == kImageBytes / 2);
  CHECK(fs.CheckedOverhead() == 1);
}

TEST_CASE("sharing: a database under rolling snapshots neither multiplies nor keeps garbage") {
  TendedVolume fs;
  std::mt19937 random(1);
  fs.Write("/db", 0, 128);
  for (int hour = 0; hour < 30; ++hour) {
    fs.Snapshot();
    if (fs.snapshots.size() > 3) fs.DeleteSnapshot(0);
    for (int i = 0; i < 16; ++i) fs.Write("/db", random() % 128, 1);
    fs.Settle();
    REQUIRE(fs.CheckedOverhead() <= 1.25);
  }
}

TEST_CASE("sharing: reads, delegations and class moves save no version") {
  const uint32_t rules = GENERATE(as<uint32_t>(), kVersionThatCopies, metadata::kNewestRules);
  TendedVolume fs(rules);
  for (const char* path : {"/read", "/delegated", "/moved"}) fs.Write(path, 0, 8);
  fs.PassDays(2);
  fs.Snapshot();
  const size_t each = rules == kVersionThatCopies ? 1 : 0;
  fs.Use("/read");
  CHECK(fs.Rows(KeyTag::kVersion) == each);
  pb::Operation open = ops::Open("delegated", 1, "reader");
  open.mutable_open()->set_delegate_for_ms(90'000);
  REQUIRE(fs.volume.Run({ops::PutFile(fs.volume.Handle("")), open}).error() == pb::FS_OK);
  REQUIRE(fs.Rows(KeyTag::kDelegation) == 1);
  CHECK(fs.Rows(KeyTag::kVersion) == 2 * each);
  fs.PassDays(8);
  CHECK(fs.Rows(KeyTag::kVersion) == 3 * each);
  CHECK(fs.CheckedOverhead() == 1);
}

TEST_CASE("sharing: on nearly full disks only the rewrites that free space go on") {
  TendedVolume fs;
  MakeClones(fs, 1);
  fs.Write("/own", 0, kBlobPages);
  pb::DataNode& node = *fs.cluster->mutable_map()->mutable_data_nodes(0);
  node.set_low_space(true);
  for (const char* path : {"/0", "/1", "/own"}) fs.Truncate(path, kBlobPages / 2);
  fs.Settle();
  CHECK(fs.CheckedOverhead() == 1);
  const size_t written = fs.world.blobs.count();
  fs.PassDays(8);
  CHECK_FALSE(fs.RotateKey());
  CHECK(fs.world.blobs.count() == written);
  node.set_low_space(false);
  fs.Settle();
  CHECK(fs.Measure().in_class == ByClass{{StorageClass::kInfrequentAccess, kImageBytes / 2}});
  CHECK(fs.RotateKey());
}

TEST_CASE("sharing: fsck finds a lost back reference or relocation") {
  TendedVolume fs;
  MakeClones(fs, 1);
  fs.PassDays(8);
  fs.Remove("/1");
  int damaged = 0;
  for (const auto& [key, value] : fs.world.names.Contents()) {
    const KeyTag tag = metadata::TagOf(key);
    if (tag != KeyTag::kBackReference && tag != KeyTag::kRelocationQueue) continue;
    fs.world.names.Damage(key, std::nullopt);
    CHECK_FALSE(metadata::CheckStore(*fs.world.names.Snapshot()).Clean());
    fs.world.names.Damage(key, value);
    ++damaged;
  }
  CHECK(damaged == 4);
  fs.world.RequireClean();
}

}  // namespace
}  // namespace openefs::transfer_test
