#include <catch2/catch.hpp>

#include "control/core/records/draft.h"
#include "control/file_systems/provisioning/jobs.h"
#include "proto/efs.pb.h"
#include "proto/efs_keys.h"
#include "tests/control/support/job_on_groups.h"

namespace openefs::control {
namespace {

constexpr char kAccount[] = "123456789012";
constexpr char kId[] = "fs-0123456789abcdef0";

struct Settling : JobOnGroups {
  Settling() : JobOnGroups(MakeSettleFileSystemsJob()) {}

  // Until there is nothing to do.
  void Settle() {
    for (int i = 0; i < 1'000; ++i) {
      const auto end = Run();
      REQUIRE(end.ok());
      if (*end == RoundEnd::kIdle) return;
    }
    FAIL("it never settles");
  }

  void Put(pb::EfsState state) {
    pb::EfsFileSystem file_system;
    file_system.set_id(kId);
    file_system.set_account(kAccount);
    file_system.set_creation_token("token");
    file_system.set_state(state);
    REQUIRE(Decide(records, [&](Draft& draft) {
              draft.Put(efs_keys::FileSystem(kAccount, kId), file_system);
              draft.PutText(efs_keys::CreationToken(kAccount, "token"), kId);
              return true;
            }).ok());
  }
  void SetState(pb::EfsState state) {
    REQUIRE(Decide(records, [&](Draft& draft) {
              auto found = draft.Find<pb::EfsFileSystem>(efs_keys::FileSystem(kAccount, kId));
              found->set_state(state);
              draft.Put(efs_keys::FileSystem(kAccount, kId), *found);
              return true;
            }).ok());
  }
  pb::EfsFileSystem Find(const std::string& account = kAccount, const std::string& id = kId) {
    pb::EfsFileSystem found;
    const auto record = records.Read(efs_keys::FileSystem(account, id));
    REQUIRE(record.ok());
    if (record->revision != 0) REQUIRE(found.ParseFromString(record->value));
    return found;
  }
  size_t CountRecords() { return records.List("", "", 1'000)->records.size(); }
};

bool HasRoot(Groups& groups, uint64_t fs_id) {
  pb::Operation root;
  root.mutable_put_root()->set_fs_id(fs_id);
  return groups.namespaces.Run({root}).error() == pb::FS_OK;
}

}  // namespace

TEST_CASE("settling: a file system that was asked for gets its namespace") {
  Settling fixture;
  fixture.Put(pb::EFS_CREATING);
  fixture.Settle();
  const pb::EfsFileSystem made = fixture.Find();
  CHECK(made.state() == pb::EFS_AVAILABLE);
  REQUIRE(made.fs_id() != 0);
  CHECK(HasRoot(fixture.groups, made.fs_id()));
  CHECK(*fixture.Run() == RoundEnd::kIdle);
}

TEST_CASE("settling: whichever call fails, another try makes one file system") {
  for (int calls = 1; calls < 12; ++calls) {
    Settling fixture;
    fixture.Put(pb::EFS_CREATING);
    fixture.groups.calls_left = calls;
    (void)fixture.Run();
    fixture.groups.calls_left = -1;
    fixture.job = MakeSettleFileSystemsJob();  // in another process
    fixture.Settle();
    CHECK(fixture.Find().state() == pb::EFS_AVAILABLE);
    CHECK(fixture.groups.State()->file_systems_size() == 1);
  }
}

TEST_CASE("settling: a deleted file system leaves nothing") {
  Settling fixture;
  fixture.Put(pb::EFS_CREATING);
  SECTION("that was in use") { fixture.Settle(); }
  SECTION("that was never made") {}
  const uint64_t fs_id = fixture.Find().fs_id();
  constexpr int kAccessPoints = 50;
  for (int i = 0; i < kAccessPoints; ++i) {
    pb::EfsAccessPoint access_point;
    access_point.set_id("fsap-" + std::to_string(i));
    access_point.set_account(kAccount);
    access_point.set_client_token(std::to_string(i));
    const std::string key = efs_keys::AccessPoint(kAccount, access_point.id());
    REQUIRE(Decide(fixture.records, [&](Draft& draft) {
              draft.Put(key, access_point);
              draft.PutText(efs_keys::AccessPointOf(kId, access_point.id()), key);
              draft.PutText(efs_keys::ClientToken(kAccount, std::to_string(i)), access_point.id());
              return true;
            }).ok());
  }
  fixture.SetState(pb::EFS_DELETING);
  fixture.Settle();
  CHECK(fixture.CountRecords() == 0);
  CHECK(fixture.groups.State()->file_systems().empty());
  if (fs_id != 0) CHECK_FALSE(HasRoot(fixture.groups, fs_id));
}

TEST_CASE("settling: a file system for which there is no room says so, until there is") {
  Settling fixture;
  fixture.groups.no_room = true;
  fixture.Put(pb::EFS_CREATING);
  CHECK_FALSE(fixture.Run().ok());
  CHECK(fixture.Find().state() == pb::EFS_ERROR);
  CHECK_FALSE(fixture.Run().ok());
  SECTION("there is room again") {
    fixture.groups.no_room = false;
    fixture.Settle();
    CHECK(fixture.Find().state() == pb::EFS_AVAILABLE);
  }
  SECTION("nobody wants it any more") {
    fixture.SetState(pb::EFS_DELETING);
    fixture.Settle();
    CHECK(fixture.CountRecords() == 0);
  }
}

TEST_CASE("settling: file systems that were made without the API are known to it") {
  Settling fixture;
  pb::Operation create;
  create.mutable_create_file_system()->set_name(kId);
  create.mutable_create_file_system()->add_groups(kFirstNamespaceGroup);
  REQUIRE(fixture.groups.system.Run({create}).error() == pb::FS_OK);
  fixture.Settle();
  const pb::EfsFileSystem adopted = fixture.Find(efs_keys::kUsualAccount);
  CHECK(adopted.state() == pb::EFS_AVAILABLE);
  CHECK(adopted.fs_id() == fixture.groups.State()->file_systems(0).fs_id());
}

}  // namespace openefs::control
