// A file system's life cycle in the words of the API.
#pragma once

#include <boost/json/array.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include "control/api/efs/call.h"
#include "proto/efs.pb.h"

namespace openefs::control::efs {

inline constexpr char kToIa[] = "TransitionToIA";
inline constexpr char kToArchive[] = "TransitionToArchive";
inline constexpr char kToPrimary[] = "TransitionToPrimaryStorageClass";
inline constexpr char kAfterAccess[] = "AFTER_1_ACCESS";

std::string AfterDays(uint32_t days);  // "AFTER_30_DAYS"

// LifecyclePolicies, in the order in which they were put.
boost::json::array DescribeLifecycle(const pb::EfsFileSystem& file_system);

// BadRequest: the transitions do not fit each other or the throughput mode.
std::optional<ApiError> CheckLifecycle(const pb::EfsFileSystem& file_system);

}  // namespace openefs::control::efs
