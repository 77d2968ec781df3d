// Security groups: whose connections a mount target accepts.
#pragma once

#include <optional>
#include <string>

#include "control/records/draft.h"
#include "metadata/client/admission.h"
#include "proto/efs.pb.h"

namespace openefs::control {

inline constexpr char kDefaultSecurityGroup[] = "default";  // its name

// Of a mount target that names none. Every account has one: it is created when it is first looked
// for, and lets everybody in.
using metadata::DefaultSecurityGroupId;

std::optional<pb::EfsSecurityGroup> FindSecurityGroup(Draft& records, const std::string& account,
                                                      const std::string& id);

}  // namespace openefs::control
