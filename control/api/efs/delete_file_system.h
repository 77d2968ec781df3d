// The deletion of a file system, for EFS's action and for that of the CSI driver.
#pragma once

#include "control/api/efs/call.h"

namespace openefs::control::efs {

// As DeleteFileSystem, with another error code for a file system that is mounted.
ApiResult DeleteOrRefuse(const Call& call, const char* code_if_mounted);

}  // namespace openefs::control::efs
