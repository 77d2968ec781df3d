// The cases that tests/cli/copy_access_test.py cannot reach: what release 7d5d84a7 stored or sends,
// and rules that fill a record.
#include "control/core/resources/access_rules.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/policy/mount_rights.h"
#include "control/backup/service/restore_settings.h"
#include "control/file_systems/provisioning/bootstrap.h"
#include "control/file_systems/replication/replica_access.h"
#include "metadata/client/admission.h"
#include "tests/control/file_systems/snapshots/api_world.h"

namespace openefs::control::api_world {
namespace {

void EditRecords(ApiWorld& world, absl::FunctionRef<void(Draft&)> change) {
  REQUIRE(Decide(world.records, [&](Draft& draft) {
            change(draft);
            return true;
          }) == absl::OkStatus());
}

void AddOpenMountTarget(ApiWorld& world, const std::string& id) {
  pb::EfsFileSystem file_system = world.Record(id);
  file_system.set_mount_targets(1);
  pb::EfsMountTarget target;
  target.set_account(file_system.account());
  target.add_security_groups(metadata::DefaultSecurityGroupId(target.account()));
  const std::string key = efs_keys::MountTarget(target.account(), "fsmt-1");
  EditRecords(world, [&](Draft& draft) {
    draft.Put(key, target);
    draft.PutText(efs_keys::MountTargetIn(id, "", "az-a"), key);
    draft.Put(efs_keys::FileSystem(target.account(), id), file_system);
  });
}

}  // namespace

TEST_CASE("a point without access rules is only as open as its source is now", "[access]") {
  ApiWorld world;
  const std::string source = world.MakeFileSystem("source");
  pb::BackupManifest manifest;
  *manifest.mutable_file_system() = world.Record(source);
  const auto restores_open = [&] {
    pb::EfsFileSystem copy;
    Draft draft(world.records, /*again=*/false);
    REQUIRE(RestoreAccessRules(world.records, draft, manifest, {}, copy) == absl::OkStatus());
    CHECK(copy.inherited_access().rules().clients().empty());
    return !metadata::InheritsClients(copy);
  };
  CHECK_FALSE(restores_open());
  AddOpenMountTarget(world, source);
  CHECK(restores_open());
  manifest.mutable_file_system()->set_id("fs-of-a-lost-cluster");
  CHECK_FALSE(restores_open());
}

TEST_CASE("a replica from before the upgrade inherits only if nobody can mount it", "[access]") {
  const bool is_mountable = GENERATE(false, true);
  ApiWorld world;
  pb::EfsReplication replication;
  replication.set_account(world.caller.account);
  replication.set_file_system(world.MakeFileSystem("replica"));
  replication.set_other_file_system("fs-source");
  if (is_mountable) AddOpenMountTarget(world, replication.file_system());
  pb::SyncOffer offer;
  const auto inherits = [&] {
    EditRecords(world, [&](Draft& draft) { InheritOfferedAccess(draft, replication, offer); });
    return metadata::InheritsClients(world.Record(replication.file_system()));
  };
  offer.mutable_access_rules()->set_no_mount_targets(true);
  CHECK(inherits() == !is_mountable);
}

TEST_CASE("in an intersection, all addresses are only the client networks", "[access]") {
  const bool is_limited = GENERATE(false, true);
  pb::AccessRules all;
  all.set_any_client(true);
  all.set_client_networks_only(is_limited);
  pb::AccessRules named;
  named.add_clients("10.0.0.0/8");
  named.add_clients("203.0.113.0/24");
  const std::vector<std::string> networks = {"10.0.1.0/24"};
  for (const pb::AccessRules& both :
       {IntersectAccessRules(all, named, networks), IntersectAccessRules(named, all, networks)}) {
    CHECK(absl::StrJoin(both.clients(), " ") ==
          (is_limited ? "10.0.1.0/24" : "10.0.0.0/8 203.0.113.0/24"));
  }
  CHECK(IntersectAccessRules(all, all, networks).any_client());
  pb::AccessRules mixed = all;
  mixed.add_clients("203.0.113.0/24");
  CHECK(IntersectAccessRules(mixed, mixed, networks).clients_size() == (is_limited ? 1 : 0));
  CHECK(IntersectAccessRules(mixed, all, networks).clients().empty());
}

TEST_CASE("an open file system that becomes a replica is closed like its source", "[access]") {
  ApiWorld world;
  pb::EfsFileSystem replica = world.Record(world.MakeFileSystem("replica"));
  replica.clear_client_networks_only();
  const auto rules = ReadAccessRules(world.records, world.Record(world.MakeFileSystem("source")));
  Draft draft(world.records, /*again=*/false);
  InheritAccessRules(draft, "fs-source", rules.value(), replica);
  CHECK(replica.client_networks_only());
}

TEST_CASE("a failback does not give the original its replica's defaults", "[access]") {
  const bool is_replica = GENERATE(false, true);
  ApiWorld world;
  const std::string id = world.MakeFileSystem(is_replica ? "replica-1" : "original");
  AddOpenMountTarget(world, id);
  pb::EfsFileSystem source = world.Record(id);
  source.set_source_ports(pb::EfsFileSystem::PRIVILEGED_PORTS);
  source.mutable_inherited_access()->set_source("fs-other");
  source.mutable_inherited_access()->mutable_rules()->set_any_client(true);
  pb::EfsReplication replication;
  replication.set_other_file_system("fs-other");
  const pb::AccessRules offered = AccessRulesToOffer(world.records, replication, source).value();
  CHECK(offered.privileged_ports() == !is_replica);
  CHECK(offered.client_networks_only() == !is_replica);
}

TEST_CASE("rules that do not fit a record are cut down to closed ones", "[access]") {
  const int policies = GENERATE(1, 2);
  ApiWorld world;
  pb::EfsFileSystem copy = world.Record(world.MakeFileSystem("copy"));
  std::string text = R"({"Statement": {"Effect": "Allow", "Principal": "*", "Action": "*"}})";
  text.resize(policy::kMaxPolicyCharacters, ' ');
  copy.set_policy(text);
  pb::AccessRules rules;
  for (int i = 0; i < policies; ++i) rules.add_policies()->set_text(text);
  for (int i = 0; i < 1'000; ++i)
    rules.add_clients(absl::StrCat("10.100.", i / 250, ".", i % 250, "/32"));
  EditRecords(world, [&](Draft& draft) {
    InheritAccessRules(draft, "fs-source", rules, copy);
    draft.Put(efs_keys::FileSystem(copy.account(), copy.id()), copy);
  });
  const pb::AccessRules& kept = copy.inherited_access().rules();
  CHECK(metadata::InheritsClients(copy));
  CHECK(kept.clients_size() < rules.clients_size());
  REQUIRE(kept.policies_size() == 1);
  const auto parsed = policy::Policy::Parse(policy::Kind::kFileSystem, kept.policies(0).text());
  CHECK(policy::DecideMount({}, {}, parsed.value()).mount == (policies == 1));
}

TEST_CASE("an identity's policy names the copy, and an inherited one the source", "[access]") {
  using policy::Kind;
  using policy::Policy;
  policy::Request mount;
  mount.principal = "arn:aws:iam::123456789012:user/ann";
  policy::Request at_source = mount;
  mount.resource = "arn:aws:elasticfilesystem:west:123456789012:file-system/fs-2";
  at_source.resource = "arn:aws:elasticfilesystem:east:123456789012:file-system/fs-1";
  const auto identity = Policy::Parse(Kind::kIdentity, R"({"Statement": {"Effect": "Allow",
      "Action": "*", "Resource": "arn:aws:elasticfilesystem:west:*:file-system/*"}})");
  const auto inherited = Policy::Parse(Kind::kFileSystem, R"({"Statement": {"Effect": "Deny",
      "Principal": "*", "Action": "elasticfilesystem:ClientWrite",
      "Resource": "arn:aws:elasticfilesystem:east:*:file-system/*"}})");
  const auto rights = policy::DecideMount(mount, identity.value(), at_source, inherited.value());
  CHECK(rights.mount);
  CHECK_FALSE(rights.write);
}

TEST_CASE("a cluster without a root key makes no replica of an encrypted source", "[access]") {
  ApiWorld world;
  pb::EfsFileSystem source = world.Record(world.MakeFileSystem("source"));
  source.set_master_key("key");
  EditRecords(world, [&](Draft& draft) {
    draft.Put(efs_keys::FileSystem(source.account(), source.id()), source);
  });
  CHECK(world.Code("CreateReplicationConfiguration",
                   {{"SourceFileSystemId", source.id()},
                    {"Destinations", json::array(1, json::object())}}) == "ConflictException");
}

TEST_CASE("formatting does not take a user's file system for the first", "[access]") {
  ApiWorld world;
  const std::string early = world.MakeFileSystem("payroll", GENERATE(1, 2));
  for (char zone : {'a', 'b', 'c'}) {
    pb::Operation operation;
    operation.mutable_register_data_node()->set_cluster_id(std::string(16, 'c'));
    pb::DataNode& node = *operation.mutable_register_data_node()->mutable_node();
    node.set_node_id(zone);
    node.set_az(std::string("az-") + zone);
    node.set_address(node.az() + ":7002");
    node.set_store_id(std::string(16, zone));
    REQUIRE(world.client.groups.system.Run({operation}).error() == pb::FS_OK);
  }
  BootstrapOptions options;
  options.cluster_id = std::string(16, 'c');
  options.data_nodes = 3;
  const std::string first = Bootstrap(world.client, options).value().name();
  CHECK(first != early);
  CHECK(world.records.Read(efs_keys::FirstFileSystem()).value().value == first);
  CHECK(Bootstrap(world.client, options).value().name() == first);
}

}  // namespace openefs::control::api_world
