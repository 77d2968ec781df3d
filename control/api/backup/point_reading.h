// What the actions that look into a recovery point share.
#pragma once

#include <string>

#include "absl/functional/function_ref.h"
#include "control/api/efs/call.h"
#include "control/backup/engine/point_files.h"

namespace openefs::control::backup {

using PointReader = absl::FunctionRef<absl::StatusOr<ApiReply>(PointFiles&, const std::string&)>;

// Runs `read` on the request's RecoveryPointArn and its decoded EncodedPath, within a time limit.
ApiResult ReadInPoint(const efs::Call& call, PointReader read);

}  // namespace openefs::control::backup
