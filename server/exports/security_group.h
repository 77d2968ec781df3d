// Security groups: who may connect to a mount target. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "proto/efs.pb.h"

namespace openefs::nfs4 {

// Whether a rule lets a client with this address connect to an NFS server at `port`. The rules that
// people have for NFS name port 2049, so they hold where a front-end has another one, too.
bool LetsIn(const pb::EfsSecurityGroup& group, uint16_t port, const std::string& client);

// The same for all groups of a mount target, including rules whose source is a group.
// PERMISSION_DENIED names a source group that has no members, if there is one.
absl::Status CheckSecurityGroups(
    const pb::EfsMountTarget& target, uint16_t port, const std::string& client,
    absl::FunctionRef<std::optional<pb::EfsSecurityGroup>(const std::string& id)> find);

}  // namespace openefs::nfs4
