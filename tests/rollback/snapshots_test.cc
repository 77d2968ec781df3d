#include "control/cluster/keys/change_data_key.h"
#include "control/core/records/typed_records.h"
#include "control/file_systems/transfer/jobs.h"
#include "control/file_systems/transfer/read_changes.h"
#include "tests/rollback/site.h"

namespace openefs::control::rollback_test {
namespace {

pb::EfsSnapshot TakeNamed(Site& site, const std::string& name) {
  return site.Catalog().Take({.id = SnapshotIdFor(name), .name = name}).value();
}

// Leaves a pending restore from "new" to "old".
void RequestRestore(Site& site) {
  site.Put("d/f", "old");
  TakeNamed(site, "old");
  site.Put("d/f", "new");
  site.Ok("RestoreSnapshot", {{"FileSystemId", site.fs}, {"SnapshotId", "old"}});
}

}  // namespace

TEST_CASE("snapshots whose records were lost are adopted") {
  Site site(GENERATE(1, 2));
  site.Put("d/f", "monday");
  const Image image = site.TakeImage();
  const pb::EfsSnapshot named = TakeNamed(site, "monday");
  REQUIRE(site.Catalog().Take({.id = SnapshotIdFor("hidden"), .hold = {"job"}}).ok());
  site.Put("d/f", "tuesday");
  site.GoBack(image, kRecoverSystem);
  site.Tend();
  REQUIRE(site.Snapshots(site.fs).size() == 2);
  CHECK(site.Snapshots(site.fs)[0].at("Origin") == "recovered");
  CHECK(SnapshotUuid(site.Catalog().Find("monday").value()) == SnapshotUuid(named));
  site.Pass(36 * kOneDayMs);
  site.Tend();
  CHECK(site.Snapshots(site.fs).size() == 1);
  CHECK(site.Kept("monday") == std::vector<FileTree>{{{"d/f", "monday"}}});
}

TEST_CASE("the record of a lost snapshot never reaches the one that has its number now") {
  Site site;
  const Image image = site.TakeImage();
  const FileSystemId fs_id = site.Record(site.fs).fs_id();
  const auto take_as_release_28 = [&](const std::string& name) {
    pb::BeginSnapshot begin;
    begin.set_uuid(SnapshotIdFor(name));
    begin.set_name(name);
    REQUIRE(SnapshotCoordinator(&site.client, site.signal, fs_id).Take(begin).ok());
    return TakeNamed(site, name);
  };
  const pb::EfsSnapshot lost = take_as_release_28("lost");
  site.GoBack(image, kRecoverFiles);
  REQUIRE(take_as_release_28("later").number() == lost.number());

  CHECK(absl::IsNotFound(site.Catalog().Hold(lost.id(), {"job"}).status()));
  CHECK(absl::IsNotFound(ReadChanges({site.client, site.data, site.signal, fs_id},
                                     {.to = lost.number(), .to_id = lost.id()})
                             .status()));
  for (const char* action : {"DeleteSnapshot", "RestoreSnapshot", "ListSnapshotChanges"})
    CHECK(site.Code(action, {{"FileSystemId", site.fs}, {"SnapshotId", "lost"}}) ==
          "SnapshotNotFound");
  site.Tend();
  CHECK(site.Snapshots(site.fs).size() == 1);
  CHECK(site.Kept("later").size() == 1);
}

TEST_CASE("a snapshot that is taken again has another number") {
  Site site(GENERATE(1, 2));
  const Image image = site.TakeImage();
  const pb::EfsSnapshot first = TakeNamed(site, "nightly");
  site.Pass(kMinuteMs);
  site.GoBack(image, GENERATE(kDiskImages, kRecoverFiles));
  site.Put("d/f", "x");
  CHECK(TakeNamed(site, "nightly").number() > first.number());
  CHECK(site.Tree(site.fs, ".snapshot").value().at("/nightly/d/f") == "x");
}

TEST_CASE("a finished restore does not run again when its record returns") {
  Site site;
  RequestRestore(site);
  site.RunJob(MakeRestoreSnapshotsJob(), GENERATE(0, 1, 2));
  const Image image = site.TakeImage();
  site.RunJob(MakeRestoreSnapshotsJob());
  site.Put("d/f", "newest");
  site.GoBack(image, kRecoverSystem);
  site.RunJob(MakeRestoreSnapshotsJob());
  CHECK(site.Read(site.fs, "d/f") == "newest");
  site.Put("d/f", "writable");
}

TEST_CASE("a restore finishes although the shards forgot its progress") {
  Site site;
  RequestRestore(site);
  const Image image = site.TakeImage();
  site.RunJob(MakeRestoreSnapshotsJob(), 2);
  site.GoBack(image, kRecoverFiles);
  site.RunJob(MakeRestoreSnapshotsJob());
  CHECK(site.Read(site.fs, "d/f") == "old");
  site.Put("d/f", "writable");
}

TEST_CASE("only a transfer without a record is aborted") {
  Site site(GENERATE(1, 2));
  const Image image = site.TakeImage();
  RequestRestore(site);
  site.RunJob(MakeRestoreSnapshotsJob(), 2);
  site.RunJob(MakeEndAbandonedTransfersJob());
  REQUIRE(site.StoredSnapshots().head().transferring());
  site.GoBack(image, kRecoverSystem);
  site.RunJob(MakeEndAbandonedTransfersJob());
  CHECK(site.Read(site.fs, "d/f") == "new");
  site.Put("d/f", "writable");
  site.CheckStore();
}

TEST_CASE("the version of a lost data key is not issued again") {
  Site site;
  const SealingKey root(std::string(32, 'r'));
  site.services.root_key = &root;
  const std::string id =
      Text(site.Ok("CreateFileSystem", {{"CreationToken", "secret"}, {"Encrypted", true}}),
           "FileSystemId");
  site.Settle();
  const auto rotate = [&] {
    return DecideOrFail(site.records, [&](Draft& draft) {
      return ChangeDataKey(draft, site.client, root, nullptr, site.caller.account, id);
    });
  };
  REQUIRE(rotate() == absl::OkStatus());
  const Image image = site.TakeImage();
  REQUIRE(rotate() == absl::OkStatus());
  site.GoBack(image, kRecoverSystem);
  CHECK(absl::IsFailedPrecondition(rotate()));
  site.GoBack(image, kRecoverBoth);
  CHECK(rotate() == absl::OkStatus());
}

}  // namespace openefs::control::rollback_test
