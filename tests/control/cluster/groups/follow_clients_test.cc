#include "control/cluster/groups/follow_clients.h"

#include <catch2/catch.hpp>
#include <utility>

#include "tests/control/support/job_on_groups.h"

namespace openefs::control {
namespace {

constexpr GroupId kTarget = 2;

// The system group has one file system, whose rows are being copied to group 2.
void BeginCopy(TestGroup& system) {
  pb::Operation create;
  create.mutable_create_file_system()->set_name("fs-0123456789abcdef0");
  create.mutable_create_file_system()->add_groups(kFirstNamespaceGroup);
  const FileSystemId fs_id = system.Run({create}).file_system().fs_id();
  pb::Operation put;
  pb::MetadataGroup& group = *put.mutable_put_metadata_group()->mutable_group();
  group.set_id(kTarget);
  group.set_replicas(3);
  group.set_ready(true);
  for (const NodeId node : {1, 2, 3}) group.add_nodes(node);
  REQUIRE(system.Run({put}).error() == pb::FS_OK);
  pb::Operation begin;
  begin.mutable_begin_migration()->set_fs_id(fs_id);
  begin.mutable_begin_migration()->set_to(kTarget);
  REQUIRE(system.Run({begin}).error() == pb::FS_OK);
}

}  // namespace

TEST_CASE("a migration is given up when the new group's leader is low on space") {
  const NodeId low = GENERATE(1, 2);
  JobOnGroups on(nullptr);
  BeginCopy(on.groups.system);
  GroupLayout layout;
  layout.groups[kTarget].leader = 2;
  layout.nodes = {{1, {}}, {2, {}}};
  layout.nodes.at(low).low_space = true;
  JobContext context{on.groups, on.blobs,          on.connect, on.clock,
                     on.signal, on.groups.State(), on.items};
  FileSystemAffinity affinity;
  REQUIRE(FollowClients(context, layout, 0, affinity).ok());
  const pb::FileSystem fs = on.groups.State()->file_systems(0);
  CHECK(fs.migration().step() == (low == 2 ? pb::Migration::GIVEN_UP : pb::Migration::COPYING));
  CHECK(fs.migration_failure() == (low == 2 ? "metadata node 2 is low on space" : ""));
}

}  // namespace openefs::control
