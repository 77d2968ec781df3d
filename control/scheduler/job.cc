#include "control/scheduler/job.h"

#include <set>

namespace openefs::control {

absl::StatusOr<uint64_t> TakeNewestState(JobContext& context) {
  pb::Operation get;
  get.mutable_get_cluster_state()->set_known_epoch(context.cluster->map().epoch());
  auto got = Execute(context.signal, context.metadata, kSystemGroup, std::move(get));
  if (!got.ok()) return got.status();
  const uint64_t now_ms = got->cluster_state().time_ms();
  if (got->cluster_state().map().epoch() > context.cluster->map().epoch()) {
    context.cluster.reset(got->release_cluster_state());
  }
  return now_ms;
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
