// Gives a mount target another address, if its own is outside its zone's range or in use by another
// machine. Calls block; errors are one line.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "metadata/client/record_store.h"
#include "proto/efs.pb.h"

namespace openefs::control {

// Replaces it by one with a new id and the same security groups, at a free address of `cidr`.
// An address of the other family stays. Clients of the old address lose their mount.
// RESOURCE_EXHAUSTED: no address is free.
absl::StatusOr<pb::EfsMountTarget> MoveMountTarget(metadata::RecordStore& records,
                                                   const std::string& account,
                                                   const std::string& id, const std::string& cidr);

}  // namespace openefs::control
