// After a change of the root key: what the old one sealed in records.
#include <catch2/catch.hpp>

#include "common/crypto/root_key_proof.h"
#include "control/cluster/keys/jobs.h"
#include "metadata/client/record_store.h"
#include "metadata/secrets/access_secret.h"
#include "metadata/secrets/bucket_record.h"
#include "metadata/secrets/cluster_authority.h"
#include "metadata/secrets/master_key.h"
#include "metadata/secrets/root_key_claim.h"
#include "metadata/secrets/vault.h"
#include "proto/bucket_keys.h"
#include "proto/efs.pb.h"
#include "proto/efs_keys.h"
#include "tests/control/support/fakes.h"
#include "tests/control/support/system_group.h"

namespace openefs::control {
namespace {

const std::string kOld(SealingKey::kBytes, 'o');
const std::string kNew(SealingKey::kBytes, 'n');

struct World {
  World() {
    const SealingKey old(kOld);
    REQUIRE(metadata::ClaimForRootKey(records, old).ok());
    pb::KmsKey master;
    master.set_id("master");
    for (size_t i : {0, 1}) {
      master.add_materials(metadata::MasterKey::MakeMaterial(old, "master", i));
    }
    pb::EfsAccessKey access;
    access.set_id("AKIA");
    metadata::PutSecret(&old, "secret", &access);
    REQUIRE(records
                .Change(metadata::RecordChange()
                            .Put(efs_keys::KmsKey("master"), master.SerializeAsString())
                            .Put(efs_keys::AccessKey("AKIA"), access.SerializeAsString()))
                .value());
  }

  template <typename Message>
  Message Read(const std::string& key) {
    Message message;
    REQUIRE(message.ParseFromString(records.Read(key)->value));
    return message;
  }
  bool Opens(const SealingKey& root) {
    return metadata::MasterKey::Open(root, Read<pb::KmsKey>(efs_keys::KmsKey("master"))).ok() &&
           metadata::SecretOf(&root, Read<pb::EfsAccessKey>(efs_keys::AccessKey("AKIA"))).ok();
  }
  // Until it has nothing more to do at once.
  void Run(const RootKeyPtr& root, const std::string& role_authority = "") {
    const auto job = MakeSealAnewJob(root, role_authority);
    while (*job->RunRound(context) == RoundEnd::kMore) {
    }
  }

  SystemGroup system;
  metadata::RecordStore records{&system};
  FakeBlobs blobs;
  ConnectDataNode connect;
  ManualClock clock;
  metrics::Counter items;
  JobContext context{system,      blobs, connect, clock, std::make_shared<StopSignal>(),
                     Cluster({}), items};
};

}  // namespace

TEST_CASE("records are sealed by the new root key, and then the old one is not needed") {
  World world;
  const auto both = std::make_shared<const SealingKey>(kNew, std::vector<std::string>{kOld});
  CHECK_FALSE(world.Opens(SealingKey(kNew)));
  world.Run(both);
  CHECK(world.items.Value() == 2);
  CHECK(world.Opens(SealingKey(kNew)));
  CHECK_FALSE(world.Opens(SealingKey(kOld)));
  CHECK(CountProofs(metadata::RootKeysInUse(world.records).value()) == 1);
  CHECK(metadata::ClaimForRootKey(world.records, SealingKey(kNew)).ok());
  CHECK(absl::IsDataLoss(metadata::ClaimForRootKey(world.records, SealingKey(kOld))));
}

TEST_CASE("the bucket's keys follow a new root key, and the vault gives only the one for reading") {
  World world;
  pb::BucketSecrets secrets;
  secrets.set_object_key(std::string(SealingKey::kBytes, 'b'));
  secrets.mutable_writer()->set_secret_key("writes");
  secrets.mutable_reader()->set_secret_key("reads");
  pb::BucketRecord bucket;
  const SealingKey old(kOld);
  metadata::SealBucketSecrets(&old, secrets, &bucket);
  REQUIRE(
      world.records
          .Change(metadata::RecordChange().Put(bucket_keys::kRecord, bucket.SerializeAsString()))
          .value());
  pb::VaultRequest open;
  open.mutable_open_bucket();
  const auto vault = metadata::MakeVault(&world.system, std::make_shared<const SealingKey>(kNew));
  CHECK(absl::IsUnavailable(vault->Ask(open, world.context.signal).status()));
  world.Run(std::make_shared<const SealingKey>(kNew, std::vector<std::string>{kOld}));
  const pb::BucketAccess access = vault->Ask(open, world.context.signal).value().bucket();
  CHECK(access.key().secret_key() == "reads");
  CHECK(access.bucket().secrets().empty());
}

TEST_CASE("certificates stay good when the root key that they came from is gone") {
  World world;
  const bool sealed_anything = GENERATE(true, false);
  if (!sealed_anything) {
    REQUIRE(world.records
                .Change(metadata::RecordChange()
                            .Remove(efs_keys::RootKeyProof())
                            .Remove(efs_keys::KmsKey("master"))
                            .Remove(efs_keys::AccessKey("AKIA")))
                .value());
  }
  const SealingKey old(kOld);
  const tls::Credential before = metadata::ClusterAuthority(world.records, &old).value();
  world.Run(std::make_shared<const SealingKey>(kNew, std::vector<std::string>{kOld}));
  const SealingKey alone(kNew);
  const auto after = metadata::ClusterAuthority(world.records, &alone);
  INFO(after.status().ToString());
  REQUIRE(after.ok());
  CHECK(after->key == before.key);
  CHECK(after->certificate == before.certificate);
  CHECK(metadata::RoleAuthority(world.records, alone, before.certificate)->key == before.key);
}

TEST_CASE("certificates of roles can be renewed when the root key that they came from is gone") {
  World world;
  // Without the API nobody has kept an authority. Or there is another one, for NFS clients.
  if (GENERATE(false, true)) REQUIRE(metadata::ClusterAuthority(world.records, nullptr).ok());
  const tls::Credential roles = tls::AuthorityOf(SealingKey(kOld)).value();
  world.Run(std::make_shared<const SealingKey>(kNew, std::vector<std::string>{kOld}),
            roles.certificate);
  const auto after = metadata::RoleAuthority(world.records, SealingKey(kNew), roles.certificate);
  INFO(after.status().ToString());
  REQUIRE(after.ok());
  CHECK(after->key == roles.key);
  CHECK(tls::IssueServerCertificate(*after, {"localhost"}).ok());
}

TEST_CASE("a root key that is known, but not used yet, changes nothing in records") {
  World world;
  world.Run(std::make_shared<const SealingKey>(kOld, std::vector<std::string>{kNew}));
  CHECK(world.items.Value() == 0);
  CHECK(world.Opens(SealingKey(kOld)));
  CHECK(CountProofs(metadata::RootKeysInUse(world.records).value()) == 1);
}

TEST_CASE("a host that still seals with the old root key is heard") {
  World world;
  const auto both = std::make_shared<const SealingKey>(kNew, std::vector<std::string>{kOld});
  world.Run(both);
  const SealingKey late(kOld, {kNew});
  REQUIRE(metadata::ClaimForRootKey(world.records, late).ok());
  CHECK(CountProofs(metadata::RootKeysInUse(world.records).value()) == 2);
  pb::KmsKey master;
  master.set_id("late");
  master.add_materials(metadata::MasterKey::MakeMaterial(late, "late", 0));
  REQUIRE(world.records
              .Change(metadata::RecordChange().Put(efs_keys::KmsKey("late"),
                                                   master.SerializeAsString()))
              .value());
  world.Run(both);
  CHECK(
      metadata::MasterKey::Open(SealingKey(kNew), world.Read<pb::KmsKey>(efs_keys::KmsKey("late")))
          .ok());
  CHECK(CountProofs(metadata::RootKeysInUse(world.records).value()) == 1);
}

}  // namespace openefs::control
