// Security groups: whose connections a mount target accepts.
#pragma once

#include <optional>
#include <string>

#include "control/core/records/draft.h"
#include "metadata/client/admission.h"
#include "proto/efs.pb.h"

namespace openefs::control {

inline constexpr char kDefaultSecurityGroup[] = "default";  // its name

// Of a mount target that names none. Every account has one: it is created when it is first looked
// for, with a rule for all addresses.
using metadata::DefaultSecurityGroupId;

std::optional<pb::EfsSecurityGroup> FindSecurityGroup(Draft& records, const std::string& account,
                                                      const std::string& id);

// Call it when a mount target with an IPv6 address gets the default group. The first time, the
// group gets a rule for ::/0, unless a user has changed its rules. If it had that rule from the
// start, a script that revokes 0.0.0.0/0 would leave it open.
void OpenDefaultGroupToIpv6(Draft& records, const std::string& account);

// Of the group that `openefs fs update --allow` makes. While it exists, the file system's mount
// targets get it instead of the default group.
std::string OwnSecurityGroupId(const std::string& file_system);

// False: a mount target or a rule uses it.
bool RemoveUnusedSecurityGroup(Draft& records, const pb::EfsSecurityGroup& group);

}  // namespace openefs::control
