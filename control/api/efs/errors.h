// Errors that several actions of EFS give.
#pragma once

#include <string>

#include "control/core/resources/action.h"
#include "proto/efs.pb.h"

namespace openefs::control::efs {

// `message` is a whole sentence.
ApiError BadRequest(std::string message);

// By the id or ARN that was asked for.
ApiError FileSystemNotFound(const std::string& id);
ApiError AccessPointNotFound(const std::string& id);
ApiError MountTargetNotFound(const std::string& id);
ApiError ReplicationNotFound(const std::string& file_system);

// IncorrectFileSystemLifeCycleState.
ApiError NotAvailable(const pb::EfsFileSystem& file_system);

}  // namespace openefs::control::efs
