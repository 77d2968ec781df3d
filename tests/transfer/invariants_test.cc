// Damage is planted behind the state machine's back. Whoever meets it must change nothing.
#include "absl/strings/str_cat.h"
#include "control/core/scheduler/stopped_jobs.h"
#include "control/file_systems/quotas/jobs.h"
#include "control/file_systems/snapshots/jobs.h"
#include "metadata/client/shards/quota_admin.h"
#include "metadata/schema/quotas.h"
#include "metadata/schema/versions.h"
#include "proto/efs_keys.h"
#include "tests/harness/fatal_violations.h"
#include "tests/transfer/tended_volume.h"

namespace openefs::transfer_test {
namespace {

namespace row_keys = metadata::keys;

struct DamagedVolume : TendedVolume {
  using StoredRows = std::map<std::string, std::string>;
  static constexpr uint64_t kPages = 8;  // too many to stay inline

  explicit DamagedVolume(uint32_t rules = metadata::kNewestRules) : TendedVolume(rules) {
    Write("/f", 0, kPages);
    extent = row_keys::Extent(volume.fs, volume.Handle("/f").inode(), kPages * kPage);
  }

  // Without the results that slots keep.
  StoredRows Contents() {
    StoredRows rows;
    for (auto& [key, value] : world.names.Contents()) {
      if (metadata::TagOf(key) != metadata::KeyTag::kSlot) rows[key] = value;
    }
    return rows;
  }
  BlobId BlobOf(const std::string& row) {
    return FromProto(metadata::BlobInRow(row, Contents().at(row)).value().id());
  }
  uint64_t Number(size_t snapshot) const { return snapshots.at(snapshot).first.number(); }

  void Plant(const std::string& key, std::optional<std::string> value) {
    const StoredRows rows = Contents();
    REQUIRE((value.has_value() || rows.contains(key)));
    intact.emplace(key, rows.contains(key) ? std::optional(rows.at(key)) : std::nullopt);
    world.names.Damage(key, std::move(value));
  }
  template <typename Record>
  void Edit(const std::string& key, const std::function<void(Record&)>& edit) {
    auto record = metadata::ParseStored<Record>(key, Contents().at(key));
    edit(record);
    Plant(key, record.SerializeAsString());
  }
  void Mend() {
    for (const auto& [key, value] : std::exchange(intact, {})) world.names.Damage(key, value);
  }

  // As a process that has just started.
  void Run(const std::unique_ptr<control::Job>& job) {
    for (int round = 0; round < 3; ++round) RequireOk(world.RunRound(*job).status());
  }
  void RequireStopped(const std::string& job, const std::string& fault) {
    const auto stopped = control::ListStoppedJobs(world.records).value();
    REQUIRE(stopped.size() == 1);
    CHECK(stopped[0].job == job);
    CHECK(stopped[0].subject == volume.id);
    CHECK_THAT(stopped[0].violation, Catch::Contains(fault));
    CHECK_THAT(violations.Take(), Catch::Contains(fault));
  }
  void Resume() { RequireOk(control::ResumeJobsOf(world.records, volume.id)); }

  ExpectedViolations violations;
  std::string extent;  // the key of the only one
  std::map<std::string, std::optional<std::string>> intact;
};

}  // namespace

TEST_CASE_METHOD(DamagedVolume, "invariants: a snapshot's deletion stops until it is resumed") {
  for (int i = 0; i < 2; ++i) {
    Snapshot();
    Write("/f", 0, kPages);
  }
  const uint64_t kept = Number(0);
  const uint64_t deleted = Number(1);
  DeleteSnapshot(1);
  std::string fault;
  SECTION("its blob has no record") {
    Plant(row_keys::Blob(BlobOf(row_keys::Version(extent, deleted))), std::nullopt);
    fault = "counts no reference";
  }
  SECTION("its version has no back reference") {
    const std::string version = row_keys::Version(extent, deleted);
    Plant(row_keys::BackReference(BlobOf(version), version), std::nullopt);
    fault = "without a back reference";
  }
  SECTION("its version is missing") {
    Plant(row_keys::Version(extent, deleted), std::nullopt);
    fault = "lacks a version";
  }
  SECTION("its version is not indexed") {
    Plant(row_keys::Changed(deleted, extent), std::nullopt);
    fault = "holds bytes that its index lacks";
  }
  SECTION("the kept snapshot's version would be overwritten") {
    Plant(row_keys::Changed(kept, extent), std::nullopt);
    fault = "disagrees with the index";
  }
  SECTION("the kept snapshot reads its version") {
    Plant(row_keys::Version(extent, kept), std::nullopt);
    fault = "disagrees with the index";
  }
  SECTION("the kept snapshot has no record") {
    Plant(row_keys::Snapshot(volume.fs, kept), std::nullopt);
    fault = "the records of its snapshots disagree";
  }
  SECTION("it is pinned") {
    Edit<pb::SnapshotHead>(row_keys::SnapshotHead(volume.fs),
                           [&](auto& head) { head.set_pin(deleted); });
    fault = "clients read it";
  }
  const StoredRows damaged = Contents();
  Run(control::MakeTendSnapshotsJob());
  CHECK((Contents() == damaged));
  RequireStopped("tend_snapshots", fault);

  Mend();
  Run(control::MakeTendSnapshotsJob());
  CHECK(Contents().contains(row_keys::Snapshot(volume.fs, deleted)));
  Resume();
  Run(control::MakeTendSnapshotsJob());
  CHECK_FALSE(Contents().contains(row_keys::Snapshot(volume.fs, deleted)));
  CHECK(violations.Take().empty());
  CheckedOverhead();
}

TEST_CASE_METHOD(DamagedVolume,
                 "invariants: neither a file nor its snapshot frees the other's blob") {
  Snapshot();
  Write("/f", 0, 1);
  Edit<pb::BlobRecord>(row_keys::Blob(BlobOf(extent)), [](auto& blob) { blob.set_references(1); });
  SECTION("the file") {
    const StoredRows damaged = Contents();
    CHECK(volume.At("/f", "set_attr { change { size: 0 } }").error() == pb::FS_IO);
    CHECK((Contents() == damaged));
    CHECK_THAT(violations.Take(), Catch::Contains("more tracked rows than references"));
  }
  SECTION("the snapshot, while those of another file system are deleted") {
    Volume other(&world, 1);
    const uint64_t number = other.Snapshot().number();
    other.DropSnapshot(number);
    DeleteSnapshot(0);
    Run(control::MakeTendSnapshotsJob());
    RequireStopped("tend_snapshots", "counts no reference");
    CHECK_FALSE(Contents().contains(row_keys::Snapshot(other.fs, number)));
  }
  CHECK(Rows(metadata::KeyTag::kCollectQueue) == 0);
}

TEST_CASE_METHOD(DamagedVolume, "invariants: a client gets EIO for a blob that is not counted") {
  REQUIRE(volume.MakeFile("/clone") == pb::FS_OK);
  if (GENERATE(false, true)) Snapshot();
  Plant(row_keys::Blob(BlobOf(extent)), std::nullopt);
  const StoredRows damaged = Contents();
  const auto check_refused = [&](pb::FsError error) {
    CHECK(error == pb::FS_IO);
    CHECK((Contents() == damaged));
    CHECK_THAT(violations.Take(), Catch::Contains("counts no reference"));
  };
  check_refused(volume.Between("/f", "/clone", "clone_range { range {} }"));
  check_refused(volume.Write("/f", 0, "what remains of the extent takes a reference"));
  const pb::OperationResult truncated = volume.At("/f", "set_attr { change { size: 0 } }");
  check_refused(truncated.error());
  CHECK(truncated.violation().empty());  // the slot has stored it
  CHECK(volume.Write("/clone", 0, "other files work") == pb::FS_OK);
}

TEST_CASE("invariants: an older feature version refuses only what stopped the process") {
  DamagedVolume old(metadata::kRulesSnapshots);
  REQUIRE(old.volume.MakeFile("/clone") == pb::FS_OK);
  old.Plant(row_keys::Blob(old.BlobOf(old.extent)), std::nullopt);
  CHECK(old.volume.At("/f", "set_attr { change { size: 0 } }").error() == pb::FS_IO);
  CHECK_FALSE(old.violations.Take().empty());
  CHECK(old.volume.Between("/f", "/clone", "clone_range { range {} }") == pb::FS_OK);
  CHECK(old.violations.Take().empty());
}

TEST_CASE_METHOD(DamagedVolume, "invariants: a blob in use is not listed as garbage") {
  const BlobId garbage = BlobOf(extent);
  Write("/f", 0, kPages);
  Plant(row_keys::Collect(1, BlobOf(extent)), "");
  world.names.AdvanceMs(120'000);
  const auto listed = world.names.Run({ParseOperation("list_collectable {}")}).collectable();
  REQUIRE(listed.blobs_size() == 1);
  CHECK((FromProto(listed.blobs(0).id()) == garbage));
  CHECK_THAT(violations.Take(), Catch::Contains("is queued as garbage, but is in use"));
}

TEST_CASE_METHOD(DamagedVolume,
                 "invariants: a damaged file holds up no other file system's purge") {
  Volume other(&world, 1);
  for (Volume* each : {&volume, &other}) {
    REQUIRE(each->MakeFile("/large") == pb::FS_OK);
    each->Fragment("/large");
    REQUIRE(each->Write("/large", 1 << 20, std::string(kPages * kPage, 'x')) == pb::FS_OK);
    REQUIRE(each->At("/large", "set_attr { change { size: 0 } }").error() == pb::FS_OK);
  }
  const InodeId large = volume.Handle("/large").inode();
  const std::string last = row_keys::Extent(volume.fs, large, (1 << 20) + kPages * kPage);
  Plant(row_keys::Blob(BlobOf(last)), std::nullopt);
  REQUIRE(Rows(metadata::KeyTag::kPurgeQueue) == 2);
  for (int entries = 0; world.Purge(); ++entries) REQUIRE(entries < 10);
  CHECK(Rows(metadata::KeyTag::kPurgeQueue) == 1);
  CHECK(Contents().contains(last));
  CHECK_THAT(violations.Take(), Catch::Contains("counts no reference"));
  Mend();
  Settle();
  CHECK(Rows(metadata::KeyTag::kPurgeQueue) == 0);
  world.RequireClean();
}

TEST_CASE_METHOD(DamagedVolume, "invariants: a damaged orphan is closed and kept") {
  const pb::FileRef file = volume.Handle("/f");
  const pb::Stateid open = volume.Open("/f");
  Remove("/f");
  Plant(row_keys::Blob(BlobOf(extent)), std::nullopt);
  CHECK(volume.Run({ops::PutFile(file), ops::Close(open)}).error() == pb::FS_OK);
  world.names.AdvanceMs(int64_t{2} * 86'400'000);
  CHECK_FALSE(world.Purge());
  CHECK(Contents().contains(extent));
  CHECK_THAT(violations.Take(), Catch::Contains("counts no reference"));
  Mend();
  CHECK_FALSE(world.Purge());
  CHECK_FALSE(Contents().contains(extent));
  world.RequireClean();
}

TEST_CASE_METHOD(DamagedVolume, "invariants: rewrites stop after one refused commit") {
  Write("/worn", 0, 256);
  Punch("/worn", 0, 200);
  const std::string rest = row_keys::Extent(volume.fs, volume.Handle("/worn").inode(), 256 * kPage);
  const BlobId worn = BlobOf(rest);
  Edit<pb::BlobRecord>(row_keys::Blob(worn), [](auto& blob) { blob.set_tracked(1); });
  Settle();
  RequireStopped("rewrite_data", "more tracked rows than references");
  const size_t blobs = world.blobs.count();
  Settle();
  CHECK(world.blobs.count() == blobs);
  CHECK((BlobOf(rest) == worn));
  Mend();
  Resume();
  Settle();
  CHECK(CheckedOverhead() == 1);
}

TEST_CASE_METHOD(DamagedVolume, "invariants: a restore in place is undone, and later ones fail") {
  Snapshot();
  Write("/f", 0, kPages);
  Write("/new", 0, 1);
  const Tree before = volume.Dump();
  Plant(row_keys::Blob(BlobOf(row_keys::Version(extent, Number(0)))), std::nullopt);
  volume.RequestRestore(snapshots[0].first);
  CHECK(volume.FinishRestore().state() == pb::SnapshotRestore::FAILED);
  RequireSame(volume.Dump(), before);
  RequireStopped("restore_snapshots", "counts no reference");
  Write("/new", 1, 1);

  Mend();
  volume.RequestRestore(snapshots[0].first);
  CHECK_THAT(volume.FinishRestore().failure(), Catch::Contains("counts no reference"));
  Resume();
  Restore(0);
  CheckedOverhead();
}

TEST_CASE_METHOD(DamagedVolume, "invariants: a restore in place overwrites no other file system") {
  Snapshot();
  volume.RequestRestore(snapshots[0].first);
  const std::string key = efs_keys::FileSystem(efs_keys::kUsualAccount, volume.id);
  auto owner = metadata::ParseStored<pb::EfsFileSystem>(key, world.records.Read(key).value().value);
  owner.set_fs_id(Volume(&world, 1).fs);
  REQUIRE(world.records.Change(metadata::RecordChange().Put(key, owner.SerializeAsString())).ok());
  const StoredRows before = Contents();
  CHECK(volume.FinishRestore().state() == pb::SnapshotRestore::FAILED);
  CHECK((Contents() == before));
  RequireStopped("restore_snapshots", "another file system");
}

TEST_CASE_METHOD(DamagedVolume, "invariants: a transfer keeps to its base and its pin") {
  Snapshot();
  Volume replica(&world, 1);
  control::Transfer transfer = replica.Receive(metadata::kEmptyState, /*replica=*/true);
  const Stream stream = volume.Send(metadata::kEmptyState, Number(0));
  const uint64_t pin = control::PinnedSnapshot(replica.context).value();
  CHECK(IsViolation(transfer.Prepare({.before = {}, .base = pin, .replica = true}).status()));
  CHECK_THAT(violations.Take(), Catch::Contains("began from another state"));

  SECTION("the pin has no record") { Plant(row_keys::Snapshot(replica.fs, pin), std::nullopt); }
  SECTION("no versions are saved") {
    Edit<pb::SnapshotHead>(row_keys::SnapshotHead(replica.fs),
                           [](auto& head) { head.clear_newest(); });
  }
  const StoredRows damaged = Contents();
  CHECK(IsViolation(WriteStream(transfer, stream)));
  CHECK((Contents() == damaged));
  CHECK_THAT(violations.Take(), Catch::Contains("no snapshot keeps the rows"));
}

TEST_CASE_METHOD(DamagedVolume,
                 "invariants: a wrong quota account stops the count, but no client") {
  metadata::QuotaAdmin admin(&world, volume.fs);
  for (const char* path : {"/a", "/a/b"}) REQUIRE(volume.Mkdir(path) == pb::FS_OK);
  Write("/a/b/f", 0, 1);
  const pb::QuotaId outer = MakeQuotaId(pb::QuotaId::DIRECTORY, volume.Handle("/a").inode());
  volume.SetQuota(outer, 100);
  const auto account = [&](const pb::QuotaId& id) {
    return metadata::QuotaKey(volume.fs, metadata::KeyTag::kQuotaUsage, id);
  };
  const std::string file = row_keys::Inode(volume.fs, volume.Handle("/a/b/f").inode());
  const std::string before = Contents().at(file);
  SECTION("labels") {
    Plant(account(outer), std::nullopt);
    const InodeId inner = volume.Handle("/a/b").inode();
    RequireOk(admin.Put(MakeQuotaId(pb::QuotaId::DIRECTORY, inner), MakeAmount(0, 10)));
    Run(control::MakeTendQuotasJob());
    RequireStopped("tend_quotas", "lacks one of its files");
    CHECK(Contents().at(file) == before);
    CHECK(volume.At("/a/b/f", "set_attr { change { size: 100000 } }").error() == pb::FS_OK);
    Remove("/a/b/f");
    world.names.AdvanceMs(int64_t{2} * 86'400'000);
    world.Purge();
    CHECK_FALSE(Contents().contains(file));
    CHECK_THAT(violations.Take(), Catch::Contains("is below zero"));
  }
  SECTION("owners") {
    const pb::QuotaId user = MakeQuotaId(pb::QuotaId::USER, 0);
    Plant(account(user), Contents().at(account(outer)));
    RequireOk(admin.Put(user, MakeAmount(0, 10)));
    const StoredRows damaged = Contents();
    Run(control::MakeTendQuotasJob());
    RequireStopped("tend_quotas", "counted twice");
    CHECK((Contents() == damaged));
  }
  SECTION("the number of quotas") {
    Edit<pb::QuotaHead>(row_keys::Prefix(volume.fs, metadata::KeyTag::kQuotaHead),
                        [](auto& head) { head.clear_quotas(); });
    RequireOk(admin.Delete(outer));
    Run(control::MakeTendQuotasJob());
    RequireStopped("tend_quotas", "more quotas than it counts");
    CHECK(admin.Find(outer).value().Exists());
  }
}

}  // namespace openefs::transfer_test
