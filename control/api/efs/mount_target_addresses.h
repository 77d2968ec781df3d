// The addresses of a new mount target: those that the request names, or free ones of the subnet.
#pragma once

#include <optional>

#include "control/api/efs/call.h"
#include "proto/efs.pb.h"

namespace openefs::control::efs {

// By the members IpAddressType, IpAddress and Ipv6Address. That the addresses are free becomes a
// condition of the request's change.
std::optional<ApiError> AssignAddresses(const Call& call, const Subnet& subnet,
                                        pb::EfsMountTarget* mount_target);

}  // namespace openefs::control::efs
