#include "control/jobs/job.h"

#include <set>

namespace openefs::control {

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
