#include "control/health/status/limit_uses.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "common/config/api_limits.h"
#include "common/limit_use.h"
#include "common/limits.h"
#include "control/cluster/placement/pool_growth.h"

namespace openefs::control {
namespace {

std::vector<pb::LimitUse> LimitsOfState(const pb::ClusterState& state) {
  const auto is_one_zone_standard = [](const pb::PlacementGroup& group) {
    return !group.zone().empty() && group.generation() == 0 &&
           ClassOfPlacementGroup(group.id()) == StorageClass::kStandard;
  };
  const auto& groups = state.metadata_groups();
  const GroupId last_group = groups.empty() ? kFirstNamespaceGroup : groups.rbegin()->id();
  return {LimitUseOf("file_systems", state.file_systems_size(), kMaxFileSystems),
          LimitUseOf("metadata_groups", last_group + 1, kGroupIdLimit),
          LimitUseOf("one_zone_placement_groups",
                     std::ranges::count_if(state.map().placement_groups(), is_one_zone_standard),
                     kMaxPoolGroups)};
}

std::vector<pb::LimitUse> LimitsOfPools(const pb::ClusterMap& map) {
  std::vector<pb::LimitUse> uses;
  for (const PoolSize& size : SizesOfPools(map))
    uses.push_back(
        LimitUseOf("pool_disks", size.disks, size.most_disks, "pool " + size.pool.Name()));
  return uses;
}

}  // namespace

std::vector<pb::LimitUse> FullestLimits(const Observation& seen) {
  std::map<std::string, pb::LimitUse> fullest;
  const auto share = [](const pb::LimitUse& use) {
    return static_cast<double>(use.used()) / static_cast<double>(use.limit());
  };
  const auto consider = [&](const auto& uses) {
    for (const pb::LimitUse& use : uses) {
      if (use.limit() == 0) continue;
      pb::LimitUse& known = fullest.try_emplace(use.name(), use).first->second;
      if (share(use) > share(known)) known = use;
    }
  };
  consider(LimitsOfState(seen.state));
  consider(LimitsOfPools(seen.state.map()));
  consider(seen.front_ends.limits());
  for (const auto& [id, node] : seen.metadata_nodes) consider(node.limits());
  for (const auto& [id, node] : seen.data_nodes) consider(node.limits());
  for (const pb::FrontEnd& front_end : seen.front_ends.front_ends()) consider(front_end.limits());
  std::vector<pb::LimitUse> uses;
  for (auto& [name, use] : fullest) uses.push_back(std::move(use));
  return uses;
}

}  // namespace openefs::control
