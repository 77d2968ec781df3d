#include "control/cluster/groups/group_choice.h"

#include <set>
#include <tuple>
#include <utility>
#include "absl/strings/str_cat.h"
#include "common/shards.h"

namespace openefs::control {

uint32_t ReplicasOf(const pb::ClusterState& state, GroupId id) {
  for (const pb::MetadataGroup& group : state.metadata_groups()) {
    if (group.id() == id) return group.replicas();
  }
  return id == kFirstNamespaceGroup ? kUsualReplicas : 0;
}

bool TakesFileSystems(const pb::MetadataGroup& group, uint32_t replicas) {
  return group.ready() && group.replicas() == replicas &&
         std::cmp_equal(group.nodes_size(), replicas);
}

std::map<GroupId, int64_t> CountFileSystems(const pb::ClusterState& state) {
  std::map<GroupId, int64_t> counts;
  std::set<std::pair<GroupId, FileSystemId>> counted;
  for (const pb::FileSystem& fs : state.file_systems()) {
    for (const GroupId group : fs.groups()) {
      if (!IsSharded(fs.fs_id()) || counted.emplace(group, WholeFileSystem(fs.fs_id())).second)
        ++counts[group];
    }
  }
  return counts;
}

absl::StatusOr<GroupId> GroupChoice::Take(uint32_t replicas) {
  std::set<std::tuple<bool, int64_t, GroupId>> ranked;
  for (const pb::MetadataGroup& group : groups_) {
    if (TakesFileSystems(group, replicas)) {
      ranked.emplace(group.crowded(), file_systems_[group.id()], group.id());
    }
  }
  if (replicas == kUsualReplicas && (ranked.empty() || file_systems_[kFirstNamespaceGroup] == 0)) {
    ranked.emplace(is_first_crowded_, 0, kFirstNamespaceGroup);
  }
  if (ranked.empty()) {
    return absl::InternalError(
        absl::StrCat("no group has ", replicas,
                     " replicas: that requires two metadata nodes in each of three zones"));
  }
  const GroupId chosen = std::get<GroupId>(*ranked.begin());
  ++file_systems_[chosen];
  return chosen;
}

}  // namespace openefs::control
