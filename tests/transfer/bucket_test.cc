// Cold classes in a bucket: moves, transfers and draining, on the real state machines and jobs.
#include <catch2/catch.hpp>
#include <cstdlib>
#include <random>

#include "absl/strings/str_cat.h"
#include "common/cold_bucket.h"
#include "control/file_systems/transfer/change_writer.h"
#include "tests/common/seeds.h"
#include "tests/transfer/tended_volume.h"

namespace openefs::transfer_test {
namespace {

constexpr uint64_t kPagesOfMib = 256;

void WriteMibs(TendedVolume& fs, const std::string& path, uint64_t from, uint64_t mibs) {
  for (uint64_t mib = from; mib < from + mibs; ++mib)
    fs.Write(path, mib * kPagesOfMib, kPagesOfMib);
}

TEST_CASE("bucket: large files move in objects of 8 MiB, and small ones stay on disks") {
  TendedVolume fs;
  fs.UseBucket();
  WriteMibs(fs, "/large", 0, 20);
  fs.Write("/small", 0, 8);
  fs.bucket.data_puts = 0;
  fs.PassDays(8);
  CHECK(fs.bucket.data_puts == 3);
  CHECK(fs.Measure().bucket_bytes == 20 << 20);
  CHECK(fs.Measure().in_class[StorageClass::kInfrequentAccess] == (20 << 20) + 8 * kPage);
  CHECK(fs.CheckedOverhead() == 1);
}

TEST_CASE("bucket: an object is rewritten only when under a quarter of it is in use") {
  TendedVolume fs;
  fs.UseBucket();
  WriteMibs(fs, "/f", 0, 8);
  fs.PassDays(0);
  fs.MoveEarly("/f");
  fs.Settle();
  const uint64_t left_mibs = GENERATE(1, 3);
  fs.Truncate("/f", left_mibs * kPagesOfMib);
  fs.Settle();
  CHECK(fs.Measure().bucket_bytes == (left_mibs == 1 ? 1 << 20 : 8 << 20));
  fs.CheckedOverhead();
}

TEST_CASE("bucket: an early move goes on while its file grows, and use does not bring it back") {
  TendedVolume fs;
  fs.UseBucket();
  WriteMibs(fs, "/f", 0, 16);
  fs.PassDays(0);
  fs.MoveEarly("/f");
  uint64_t mibs = 16;
  fs.on_copy = [&] {
    if (mibs < 20) WriteMibs(fs, "/f", mibs++, 1);
    fs.Use("/f");
  };
  fs.Settle();
  fs.on_copy = nullptr;
  CHECK(fs.Measure().bucket_bytes == mibs << 20);
  fs.Use("/f");
  fs.Settle();
  CHECK(fs.Measure().bucket_bytes == mibs << 20);
  fs.PassDays(1);
  fs.Use("/f");
  fs.Settle();
  CHECK(fs.Measure().bucket_bytes == 0);
  CHECK(fs.CheckedOverhead() == 1);
}

TEST_CASE("bucket: a slow upload is not wasted") {
  TendedVolume fs;
  fs.UseBucket();
  WriteMibs(fs, "/f", 0, 8);
  fs.on_copy = [&] { fs.world.names.AdvanceMs(600'000); };
  fs.bucket.data_puts = 0;
  fs.PassDays(8);
  CHECK(fs.bucket.data_puts == 1);
  CHECK(fs.Measure().bucket_bytes == 8 << 20);
}

TEST_CASE("bucket: existing cold data moves there, and back, with its snapshots and clones") {
  TendedVolume fs;
  WriteMibs(fs, "/f", 0, 3);
  WriteMibs(fs, "/gone", 0, 2);
  fs.Clone("/f", "/clone");
  fs.PassDays(31);
  fs.Snapshot();
  fs.Remove("/gone");
  fs.UseBucket();
  REQUIRE(fs.MoveColdData());
  CHECK(fs.Measure().bucket_bytes == 5 << 20);
  CHECK(fs.CheckedOverhead() == 1);
  fs.BeginDrain();
  REQUIRE(fs.MoveColdData());
  CHECK_FALSE(fs.cluster->map().has_bucket());
  fs.bucket.objects.clear();
  CHECK(fs.Measure().in_class[StorageClass::kArchive] == 5 << 20);
  CHECK(fs.CheckedOverhead() == 1);
}

TEST_CASE("bucket: an upload that outlasts the draining is refused") {
  TendedVolume fs;
  fs.UseBucket();
  WriteMibs(fs, "/f", 0, 1);
  fs.on_upload = [&] {
    fs.BeginDrain();
    REQUIRE(fs.MoveColdData());
  };
  fs.PassDays(8);
  CHECK(fs.bucket.CountData() == 1);
  CHECK(fs.Measure().bucket_bytes == 0);
  CHECK(fs.Measure().in_class[StorageClass::kInfrequentAccess] == 1 << 20);
}

TEST_CASE("bucket: a stream arrives in wide objects, and its small files on disks") {
  TendedVolume fs;
  fs.UseBucket();
  WriteMibs(fs, "/large", 0, 10);
  fs.Write("/medium", 0, 16);
  for (int i = 0; i < 8; ++i) fs.Write(absl::StrCat("/small", i), 0, 1);
  const Stream stream = fs.volume.Send(0, fs.volume.Snapshot().number());
  Volume copy(&fs.world, 1);
  const bool is_short = GENERATE(false, true);
  copy.context.place_data = [&](uint64_t) {
    return control::DataPlacement{StorageClass::kInfrequentAccess, true, true, is_short};
  };
  fs.bucket.data_puts = 0;
  control::Transfer transfer = copy.Receive(0, /*replica=*/false);
  const auto usual = std::exchange(fs.world.before, [](pb::SegmentRequest& request) {
    for (pb::Operation& operation : *request.mutable_operations()) {
      if (operation.has_apply_rows()) operation.mutable_apply_rows()->set_after("\xff");
    }
  });
  CHECK_FALSE(WriteStream(transfer, stream).ok());
  CHECK(fs.bucket.data_puts == 0);  // while the metadata refuses rows
  fs.world.before = usual;
  RequireOk(WriteStream(transfer, stream));
  RequireOk(transfer.Commit());
  CHECK(fs.bucket.data_puts == (is_short ? 3 : 2));
  RequireSame(copy.Dump(), fs.volume.Dump());
  fs.world.RequireClean();
}

// A world for several threads. Writes wait until four are under way, and one of these bytes fails.
class GatheringWorld final : public metadata::MetadataClient, public openefs::testing::NoBlobs {
 public:
  GatheringWorld(World* world, std::string failing)
      : world_(*world), failing_(std::move(failing)) {}

  void Execute(std::unique_ptr<pb::SegmentRequest> request,
               metadata::SegmentCallback done) override {
    MutexLock lock(mu_);
    world_.Execute(std::move(request), std::move(done));
  }
  void Write(BufferList bytes, datastore::BlobTarget target,
             absl::AnyInvocable<void(absl::StatusOr<datastore::WrittenBlob>)> done) override {
    MutexLock lock(mu_);
    most_writes = std::max(most_writes, ++writes_);
    changed_.SignalAll();
    while (most_writes < 4 && changed_.WaitForMs(mu_, 10'000)) continue;
    --writes_;
    if (bytes.at(0).view() == failing_) return done(absl::UnavailableError("no answer"));
    world_.blobs.Write(std::move(bytes), std::move(target), std::move(done));
  }
  uint64_t BucketWindowBytes() override { return 16 << 20; }

  int most_writes = 0;

 private:
  World& world_;
  const std::string failing_;
  Mutex mu_;
  CondVar changed_;
  int writes_ = 0;
};

TEST_CASE("bucket: the batches of a stream upload at once, and are applied in their order") {
  TendedVolume fs;
  fs.UseBucket();
  WriteMibs(fs, "/large", 0, 8);
  const Stream stream = fs.volume.Send(0, fs.volume.Snapshot().number(), /*max_rows=*/1);
  const auto first = std::ranges::find_if(stream, [](const auto& each) {
    return !each.second.rows().empty() && !each.second.rows(0).data().empty();
  });
  const bool fails = GENERATE(false, true);
  GatheringWorld world(&fs.world, fails ? first->second.rows(0).data() : "");
  Volume copy(&fs.world, 1);
  control::Transfer transfer = copy.Receive(0, /*replica=*/false);
  control::TransferContext context{world, world, copy.context.signal, copy.fs, copy.context.home};
  context.place_data = [](uint64_t) {
    return control::DataPlacement{StorageClass::kInfrequentAccess, true, true};
  };
  control::ChangeWriter writer(&world, &copy.catalog,
                               control::LastTransfer(copy.context).value().state().number());
  for (const auto& [shard, batch] : stream) {
    if (!writer.Add(context, shard, batch).ok()) break;
  }
  CHECK(writer.Finish() == (fails ? absl::UnavailableError("no answer") : absl::OkStatus()));
  CHECK(writer.data_bytes() == (fails ? 0 : 8 << 20));
  CHECK(world.most_writes == 4);
  if (fails) RequireOk(WriteStream(transfer, stream));
  RequireOk(transfer.Commit());
  RequireSame(copy.Dump(), fs.volume.Dump());
}

// Every step of the jobs may be their last, and clients change files while they copy.
class BucketWalk {
 public:
  BucketWalk(TendedVolume* fs, uint64_t seed) : fs_(*fs), random_(seed) {}

  void Step() {
    switch (Below(20)) {
      case 0:
        return fs_.PassDays(static_cast<int>(1 + Below(35)));
      case 1:
        REQUIRE(fs_.RotateKey());
        return;
      case 2:
        return Kill([this] { fs_.Merge(); });
      case 3:
        Below(2) == 0 && UsesBucket(fs_.cluster->map()) ? fs_.BeginDrain() : fs_.UseBucket();
        return Kill([this] { fs_.MoveColdData(); });
      case 4:
        if (fs_.snapshots.size() <= Below(3)) return fs_.Snapshot();
        if (Below(2) == 0) return fs_.Restore(Below(fs_.snapshots.size()));
        return fs_.DeleteSnapshot(Below(fs_.snapshots.size()));
      case 5:
        fs_.Sweep(/*hours=*/static_cast<int>(Below(220)));
        fs_.CheckedOverhead();
        return;
      default:
        return Change();
    }
  }

  void Change() {
    const std::string path = absl::StrCat("/", Below(kFiles));
    const std::string other = absl::StrCat("/", Below(kFiles));
    const uint64_t page = Below(2 * kPagesOfMib);
    const bool exists = fs_.files.contains(path);
    switch (Below(10)) {
      case 0:
        return Below(2) == 0 ? fs_.Remove(path) : fs_.Truncate(path, page);
      case 1:
        return fs_.Punch(path, page, 1 + Below(kPagesOfMib));
      case 2:
        if (exists && path != other) fs_.Clone(path, other);
        return;
      case 3:
        if (exists) fs_.Use(path);
        return;
      case 4:
      case 5:
        if (exists) fs_.MoveEarly(path);
        return;
      case 6:
        return fs_.Write(path, Below(2) == 0 ? page : 0, 1 + Below(4));
      default:
        return fs_.Write(path, page, 1 + Below(kPagesOfMib));
    }
  }

 private:
  static constexpr uint64_t kFiles = 4;

  uint64_t Below(uint64_t bound) { return random_() % bound; }

  void Kill(const std::function<void()>& job) {
    fs_.on_copy = [this, left = 2]() mutable {
      const int64_t calls = std::exchange(fs_.world.calls_left, INT64_MAX);
      if (left-- > 0) Change();
      fs_.world.calls_left = calls;
    };
    fs_.world.calls_left = static_cast<int64_t>(Below(60));
    job();
    fs_.world.calls_left = INT64_MAX;
    fs_.on_copy = nullptr;
  }

  TendedVolume& fs_;
  std::mt19937_64 random_;
};

TEST_CASE("bucket: random histories with kills, snapshots, clones, packs and keys", "[model]") {
  int uploads = 0;
  for (const int seed : SeedsToRun(0, 4)) {
    INFO("seed " << seed);
    TendedVolume fs(metadata::kNewestRules, seed % 3 == 2 ? 2 : 1);
    fs.EnablePacking();
    fs.UseBucket();
    fs.PassDays(0);
    BucketWalk walk(&fs, seed);
    for (int step = 0; step < 100; ++step) walk.Step();
    fs.UseBucket();
    fs.Settle();
    fs.Sweep(/*hours=*/230);
    fs.CheckedOverhead();
    CHECK(fs.bucket.CountData() == fs.Measure().objects);
    uploads += fs.bucket.data_puts;
    fs.BeginDrain();
    REQUIRE(fs.MoveColdData());
    fs.bucket.objects.clear();
    fs.CheckedOverhead();
  }
  CHECK(uploads > 50);
}

}  // namespace
}  // namespace openefs::transfer_test
