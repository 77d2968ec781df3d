// What requests may say about throughput.
#pragma once

#include <optional>
#include "control/api/efs/call.h"
#include "proto/meter.pb.h"

namespace openefs::control::efs {

const char* ModeName(pb::Throughput::Mode mode);  // "bursting"

// Takes ThroughputMode and ProvisionedThroughputInMibps. A request that has one of them asks for
// the limits of the mode to be enforced.
std::optional<ApiError> SetThroughput(const Input& input, pb::EfsFileSystem* file_system);

}  // namespace openefs::control::efs
