// A restored file system or a replica gives a client no right that its source would refuse.
#pragma once

#include "common/policy/mount_rights.h"
#include "proto/efs.pb.h"
#include "server/exports/policy_cache.h"

namespace openefs::nfs4 {

// Whether a copy follows its source at `target`, and a rule of the source names this client.
bool IsInheritedClient(const pb::EfsFileSystem& copy, const pb::EfsMountTarget& target,
                       const std::string& client);

// What remains of the `rights` that the copy's own policy gives for `mount`.
policy::MountRights LimitToInheritedRights(policy::MountRights rights,
                                           const pb::EfsFileSystem& copy,
                                           const pb::EfsMountTarget& target,
                                           const policy::Request& mount,
                                           const policy::Policy& identity, PolicyCache& policies);

}  // namespace openefs::nfs4
