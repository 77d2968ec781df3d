#include "metadata/client/cluster_changes.h"

#include <bit>
#include <random>

#include "absl/strings/str_cat.h"
#include "control/provisioning/namespaces.h"
#include "control/records/cluster_settings.h"
#include "tests/control/groups.h"

namespace openefs::control {
namespace {

using StatePtr = std::shared_ptr<const pb::ClusterState>;

pb::ClusterState ChangesSince(Groups& groups, const StatePtr& known) {
  return groups.system.Run({metadata::GetClusterChanges(known.get())}).cluster_state();
}

TEST_CASE("a role that applies changes has the state of one that fetches all", "[cluster]") {
  Groups groups;
  std::mt19937 random(1);
  std::vector<StatePtr> known(4);  // of roles that poll ever more rarely
  int partial_answers = 0;
  for (int step = 0; step < 300; ++step) {
    const std::string name = absl::StrCat("fs-", random() % 20);
    if (const auto choice = random() % 40; choice == 0) {
      REQUIRE(SetRebuildTime(groups, 100 + step).ok());
    } else if (choice < 25) {
      REQUIRE(Namespaces(&groups).Make(name, kUsualReplicas, name == "fs-0" ? 2 : 1).ok());
    } else {
      REQUIRE(Namespaces(&groups).Remove(name).ok());
    }
    const size_t role = std::countr_zero(static_cast<uint32_t>(random()) | 8u);
    const pb::ClusterState answer = ChangesSince(groups, known[role]);
    partial_answers += answer.since_epoch() != 0;
    known[role] = metadata::ApplyClusterChanges(known[role], answer);
    pb::ClusterState expected = *groups.State();
    expected.set_time_ms(known[role]->time_ms());
    REQUIRE(known[role]->DebugString() == expected.DebugString());
  }
  CHECK(partial_answers > 100);
}

TEST_CASE("the news of a file system has the same size however many there are", "[cluster]") {
  Groups groups;
  const StatePtr empty = groups.State();
  Namespaces namespaces(&groups);
  for (int i = 0; i < 300; ++i) REQUIRE(namespaces.Make(absl::StrCat("fs-", i)).ok());
  const StatePtr known = groups.State();
  REQUIRE(namespaces.Make("fs-last").ok());
  CHECK(ChangesSince(groups, known).file_systems_size() == 1);
  CHECK(ChangesSince(groups, empty).since_epoch() == 0);  // too long ago

  pb::Operation of_release = metadata::GetClusterChanges(known.get());
  of_release.mutable_get_cluster_state()->clear_accepts_changes();
  CHECK(groups.system.Run({of_release}).cluster_state().file_systems_size() == 301);
}

TEST_CASE("feature version 28 stores no changes and no root mode", "[cluster]") {
  Groups groups(28);
  const StatePtr known = groups.State();
  const FileSystemId fs = Namespaces(&groups).Make("fs-a", kUsualReplicas, 1, 0777).value().fs_id();
  CHECK(ChangesSince(groups, known).since_epoch() == 0);
  pb::Operation root;
  root.mutable_put_root()->set_fs_id(fs);
  pb::Operation get;
  get.mutable_get_attr();
  pb::SegmentRequest request;
  request.set_fs_id(fs);
  *request.add_operations() = root;
  *request.add_operations() = get;
  CHECK(groups.namespaces.Apply(request).results(1).attributes().mode() == 0755);
  CHECK(absl::IsFailedPrecondition(SetFileSystemsPerAccount(groups, 5)));
}

}  // namespace
}  // namespace openefs::control
