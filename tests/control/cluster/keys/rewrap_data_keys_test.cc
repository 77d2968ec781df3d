#include <catch2/catch.hpp>

#include "control/cluster/keys/jobs.h"
#include "metadata/secrets/master_key.h"
#include "metadata/secrets/own_kms.h"
#include "proto/efs_keys.h"
#include "tests/control/support/job_on_groups.h"

namespace openefs::control {

TEST_CASE("after a rotation the same data keys are encrypted by the new material") {
  using metadata::MasterKey;
  const auto root = std::make_shared<const SealingKey>(std::string(SealingKey::kBytes, 'r'));
  JobOnGroups on(MakeRewrapDataKeysJob(root));
  pb::KmsKey master;
  master.set_id("master");
  master.set_state(pb::KmsKey::ENABLED);
  master.add_materials(MasterKey::MakeMaterial(*root, "master", 0));
  metadata::OwnKms kms(root.get(), [&](const std::string&) { return master; });
  pb::EfsFileSystem before, after;
  before.set_id("fs-1");
  for (int i = 0; i < 2; ++i) REQUIRE(kms.AddDataKey("master", &before).ok());
  master.add_materials(MasterKey::MakeMaterial(*root, "master", 1));
  const std::string record = efs_keys::FileSystem("1", "fs-1");
  REQUIRE(on.records
              .Change(metadata::RecordChange()
                          .Put(efs_keys::KmsKey("master"), master.SerializeAsString())
                          .Put(record, before.SerializeAsString()))
              .value());
  for (int round = 0; round < 2; ++round) REQUIRE(on.RunWith(on.groups.State()).ok());
  CHECK(on.items.Value() == 1);
  REQUIRE(after.ParseFromString(on.records.Read(record)->value));
  for (int version = 0; version < 2; ++version) {
    CHECK(MasterKey::MaterialOf(after.data_keys(version)) == 1);
    CHECK(kms.OpenDataKey(after, version).value() == kms.OpenDataKey(before, version).value());
  }

  // A front-end that has not heard of the rotation yet lets its clients wait.
  master.mutable_materials()->RemoveLast();
  CHECK(absl::IsUnavailable(kms.OpenDataKey(after, 0).status()));
}

}  // namespace openefs::control
