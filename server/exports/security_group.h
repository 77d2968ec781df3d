// Security groups: who may connect to a mount target. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "proto/efs.pb.h"

namespace openefs::nfs4 {

struct NetworkClient {
  std::string address;
  bool is_in_reach = true;  // of 0.0.0.0/0 and ::/0, and of a mount target without groups
};

// Whether a rule lets the client connect to an NFS server at `port`. The rules that people have for
// NFS name port 2049, so they hold where a front-end has another one, too.
bool LetsIn(const pb::EfsSecurityGroup& group, uint16_t port, const NetworkClient& client);

// The same for all groups of a mount target, including rules whose source is a group.
// PERMISSION_DENIED names a source group that has no members, if there is one.
absl::Status CheckSecurityGroups(
    const pb::EfsMountTarget& target, uint16_t port, const NetworkClient& client,
    absl::FunctionRef<std::optional<pb::EfsSecurityGroup>(const std::string& id)> find);

}  // namespace openefs::nfs4
