#include "control/cluster/groups/shard_plan.h"

#include <algorithm>
#include <deque>
#include <map>

#include "common/shards.h"
#include "control/cluster/groups/group_choice.h"

namespace openefs::control {
namespace {

// Those with the fewest file systems first.
std::vector<GroupId> TakersOf(const pb::ClusterState& state, uint32_t replicas) {
  std::vector<GroupId> takers;
  for (const pb::MetadataGroup& group : state.metadata_groups()) {
    if (TakesFileSystems(group, replicas) && !group.crowded()) takers.push_back(group.id());
  }
  if (replicas == kUsualReplicas && !state.first_group_crowded())
    takers.push_back(kFirstNamespaceGroup);
  std::map<GroupId, int64_t> counts = CountFileSystems(state);
  std::ranges::stable_sort(takers, {}, [&counts](GroupId group) { return counts[group]; });
  return takers;
}

// The last shard of a group is the first to leave it.
using ShardsByGroup = std::map<GroupId, std::deque<FileSystemId>>;

std::optional<ShardMove> EvenOut(ShardsByGroup shards, const std::vector<GroupId>& takers,
                                 GroupId from) {
  if (takers.empty()) return std::nullopt;
  const GroupId to =
      std::ranges::min(takers, {}, [&shards](GroupId group) { return shards[group].size(); });
  if (shards[from].size() <= shards[to].size() + 1) return std::nullopt;
  return ShardMove{shards[from].back(), to};
}

}  // namespace

absl::StatusOr<std::vector<GroupId>> PlaceShards(const pb::ClusterState& state, uint32_t shards,
                                                 uint32_t replicas) {
  const absl::StatusOr<GroupId> any = GroupChoice(state).Take(replicas);
  if (!any.ok()) return any.status();
  std::vector<GroupId> takers = TakersOf(state, replicas);
  if (takers.empty()) takers = {*any};
  std::vector<GroupId> groups;
  for (uint32_t shard = 0; shard < shards; ++shard) groups.push_back(takers[shard % takers.size()]);
  return groups;
}

std::optional<ShardMove> PlanShardMove(const pb::ClusterState& state,
                                       const std::set<GroupId>& avoided) {
  std::map<FileSystemId, ShardsByGroup> file_systems;
  for (const pb::FileSystem& fs : state.file_systems()) {
    if (fs.has_migration()) return std::nullopt;
    if (!IsSharded(fs.fs_id())) continue;
    auto& shards = file_systems[WholeFileSystem(fs.fs_id())][fs.groups(0)];
    shards.insert(fs.migration_failure().empty() ? shards.end() : shards.begin(), fs.fs_id());
  }
  std::map<uint32_t, std::vector<GroupId>> takers;  // by the number of replicas
  for (const auto& [fs, shards] : file_systems) {
    const GroupId fullest = std::ranges::max_element(shards, {}, [](const auto& group) {
                              return group.second.size();
                            })->first;
    const uint32_t replicas = ReplicasOf(state, fullest);
    if (!takers.contains(replicas)) {
      takers[replicas] = TakersOf(state, replicas);
      std::erase_if(takers[replicas], [&](GroupId group) { return avoided.contains(group); });
    }
    if (const auto move = EvenOut(shards, takers[replicas], fullest)) return move;
  }
  return std::nullopt;
}

}  // namespace openefs::control
