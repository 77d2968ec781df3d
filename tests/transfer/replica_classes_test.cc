// A replica follows its own lifecycle policy, and neither its clients nor its syncs notice.
#include <catch2/catch.hpp>
#include <functional>
#include <random>

#include "absl/strings/str_cat.h"
#include "tests/common/seeds.h"
#include "tests/transfer/tended_volume.h"

namespace openefs::transfer_test {
namespace {

constexpr uint64_t kMibPages = 256;
constexpr uint64_t kMib = kMibPages * kPage;

// Two clusters. `from` replicates to `to`.
struct ReplicaPair {
  explicit ReplicaPair(uint32_t shards = 1, uint32_t rules = metadata::kNewestRules)
      : east(rules, shards), west(rules, shards) {}

  // Runs `meanwhile` before each batch and before the commit. Returns the bytes of file data sent.
  uint64_t Sync(
      const std::function<void()>& meanwhile = [] {}, uint32_t rows_per_batch = 2'048) {
    const uint64_t next = from->volume.Snapshot().number();
    const Stream stream = from->volume.Send(base_at_source, next, rows_per_batch);
    control::Transfer transfer = to->volume.Receive(base_at_replica, /*replica=*/true);
    uint64_t bytes = 0;
    for (const auto& [shard, batch] : stream) {
      meanwhile();
      RequireOk(transfer.Write(shard, batch));
      for (const pb::ChangeRow& row : batch.rows()) bytes += row.data().size();
    }
    meanwhile();
    const uint64_t old_pin = control::PinnedSnapshot(to->volume.context).value();
    RequireOk(transfer.CommitAsReplica(to->volume.Fresh()));
    to->files = from->files;
    if (base_at_source != 0) from->volume.DropSnapshot(base_at_source);
    if (base_at_replica != 0 && base_at_replica != old_pin)
      to->volume.DropSnapshot(base_at_replica);
    to->volume.DropSnapshot(old_pin);
    base_at_source = next;
    base_at_replica = control::PinnedSnapshot(to->volume.context).value();
    RequireSame(to->volume.Dump(), from->volume.Dump());
    return bytes;
  }

  void FailOverAndReverse() {
    to->volume.Abort();
    std::swap(from, to);
    std::swap(base_at_source, base_at_replica);
  }

  // As a front-end does.
  void ReadAtReplica(const std::string& path) const {
    const pb::OperationResult read = to->volume.At(path, "read_plan { count: 4096 }");
    REQUIRE(read.error() == pb::FS_OK);
    if (read.read_plan().note_access() != 0) to->Use(path);
  }

  uint64_t BytesIn(StorageClass in) const { return to->Measure().in_class[in]; }

  TendedVolume east;
  TendedVolume west;
  TendedVolume* from = &east;
  TendedVolume* to = &west;
  uint64_t base_at_source = metadata::kEmptyState;
  uint64_t base_at_replica = metadata::kEmptyState;
};

TEST_CASE("replica classes: files get colder, and syncs and failback send only changes") {
  ReplicaPair pair(GENERATE(1, 2));
  const bool has_bucket = GENERATE(false, true);
  if (has_bucket) pair.west.UseBucket();
  for (const char* path : {"/a", "/b"}) pair.east.Write(path, 0, kMibPages);
  pair.Sync();
  pair.west.PassDays(8);
  CHECK(pair.BytesIn(StorageClass::kInfrequentAccess) == 2 * kMib);
  CHECK(pair.west.Measure().bucket_bytes == (has_bucket ? 2 * kMib : 0));
  CHECK(pair.west.CheckedOverhead() == 1);
  CHECK(pair.Sync() == 0);
  pair.west.PassDays(23);
  pair.east.Write("/c", 0, kMibPages);
  CHECK(pair.Sync() == kMib);
  CHECK(pair.BytesIn(StorageClass::kArchive) == 2 * kMib);

  pair.FailOverAndReverse();
  pair.west.Write("/d", 0, 3);
  CHECK(pair.Sync() == 3 * kPage);
  CHECK(pair.BytesIn(StorageClass::kStandard) >= 3 * kMib);
  CHECK(pair.BytesIn(StorageClass::kArchive) == 0);
}

TEST_CASE("replica classes: a read keeps a file in Standard, or brings it back") {
  const uint32_t rules = GENERATE(metadata::kRulesTieredReplicas - 1, metadata::kNewestRules);
  const uint64_t warm = rules < metadata::kRulesTieredReplicas ? 0 : kMib;
  ReplicaPair pair(GENERATE(1, 2), rules);
  for (const char* path : {"/read", "/idle"}) pair.east.Write(path, 0, kMibPages);
  pair.Sync();
  pair.west.PassDays(5);
  pair.ReadAtReplica("/read");
  pair.west.PassDays(5);
  CHECK(pair.BytesIn(StorageClass::kStandard) == warm);
  pair.ReadAtReplica("/idle");
  pair.west.Settle();
  CHECK(pair.BytesIn(StorageClass::kStandard) == 2 * warm);
  CHECK(pair.west.CheckedOverhead() == 1);
  CHECK(pair.Sync() == 0);
}

TEST_CASE("replica classes: files move while a sync lasts, also those that it has brought") {
  const uint32_t rules = GENERATE(metadata::kRulesTieredReplicas - 1, metadata::kNewestRules);
  const bool moves = rules >= metadata::kRulesTieredReplicas;
  ReplicaPair pair(GENERATE(1, 2), rules);
  if (moves && GENERATE(false, true)) pair.west.UseBucket();
  pair.east.Write("/old", 0, kMibPages);
  pair.Sync();
  pair.east.Write("/new", 0, kMibPages);
  uint64_t in_standard = 0;
  pair.Sync([&] {
    pair.west.PassDays(8);
    pair.west.CheckedOverhead();
    in_standard = pair.BytesIn(StorageClass::kStandard);
  });
  CHECK(in_standard == (moves ? 0 : 2 * kMib));
  CHECK(pair.west.CheckedOverhead() == 1);
}

void ChangeAtRandom(TendedVolume& fs, std::mt19937_64& random) {
  const std::string path = absl::StrCat("/", random() % 4);
  const uint64_t page = random() % (2 * kMibPages);
  const uint64_t kind = random() % 8;
  if (kind == 0) return fs.Remove(path);
  if (kind == 1) return fs.Truncate(path, page);
  if (kind == 2) return fs.Punch(path, page, 1 + random() % kMibPages);
  fs.Write(path, page, kind < 5 ? 1 : 1 + random() % kMibPages);
}

TEST_CASE("replica classes: random histories keep each moment whole", "[model]") {
  for (const int seed : SeedsToRun(0, 4)) {
    INFO("seed " << seed);
    std::mt19937_64 random(seed);
    ReplicaPair pair(seed % 3 == 2 ? 2 : 1);
    if (seed % 2 == 1) pair.west.UseBucket();
    for (pb::PlacementGroup& group :
         *pair.west.cluster->mutable_map()->mutable_placement_groups()) {
      if (seed % 4 == 0) group.set_code(pb::RS_3_3);  // cold blobs are wide
    }
    const auto tend = [&] {
      TendedVolume& replica = *pair.to;
      const std::string path = absl::StrCat("/", random() % 4);
      if (random() % 3 == 0 && replica.files.contains(path)) pair.ReadAtReplica(path);
      if (random() % 3 != 0) return;
      replica.PassDays(static_cast<int>(random() % 20));
      replica.CheckedOverhead();
    };
    for (int round = 0; round < 8; ++round) {
      for (int step = 0; step < 5; ++step) ChangeAtRandom(*pair.from, random);
      if (random() % 3 == 0) pair.from->PassDays(static_cast<int>(random() % 20));
      pair.Sync(tend, /*rows_per_batch=*/3);
      tend();
      if (random() % 4 != 0) continue;
      ChangeAtRandom(*pair.from, random);  // the failback undoes it
      pair.FailOverAndReverse();
    }
    pair.Sync();
    for (int wait = 0; wait < 2; ++wait) pair.to->PassDays(31);
    pair.to->CheckedOverhead();
    TendedVolume::Stored stored = pair.to->Measure();
    CHECK(stored.in_class[StorageClass::kArchive] == stored.bytes);
  }
}

}  // namespace
}  // namespace openefs::transfer_test
