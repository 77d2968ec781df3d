#include "control/core/scheduler/job.h"

#include <algorithm>
#include <set>

#include "metadata/client/cluster_changes.h"

namespace openefs::control {

absl::StatusOr<uint64_t> TakeNewestState(JobContext& context) {
  auto got =
      Execute(context.metadata, kSystemGroup, metadata::GetClusterChanges(context.cluster.get()),
              {.signal = context.signal});
  if (!got.ok()) return got.status();
  const uint64_t now_ms = got->cluster_state().time_ms();
  context.cluster =
      metadata::ApplyClusterChanges(context.cluster, std::move(*got->mutable_cluster_state()));
  return now_ms;
}

bool NeedsSpace(const pb::ClusterState& cluster) {
  return std::ranges::any_of(cluster.map().data_nodes(), [](const pb::DataNode& node) {
    return node.status() == pb::NODE_UP && (node.low_space() || node.full());
  });
}

std::vector<GroupId> NamespaceGroups(const pb::ClusterState& cluster) {
  // Also without a file system: what the last one held is collected after it is gone.
  std::set<GroupId> groups = {kFirstNamespaceGroup};
  for (const pb::MetadataGroup& group : cluster.metadata_groups()) groups.insert(group.id());
  for (const pb::FileSystem& fs : cluster.file_systems()) {
    groups.insert(fs.groups().begin(), fs.groups().end());
  }
  return {groups.begin(), groups.end()};
}

}  // namespace openefs::control
