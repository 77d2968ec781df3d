// Automatic backups of a file system.
#pragma once

#include <optional>

#include "control/api/efs/call.h"
#include "proto/efs.pb.h"

namespace openefs::control::efs {

bool HasBackupStore(const Call& call);

// The owner's own choice. BadRequest: they are wanted, but the cluster has no backup store.
std::optional<ApiError> ChooseBackups(const Call& call, bool wanted,
                                      pb::EfsFileSystem* file_system);

ApiReply BackupPolicyReply(const pb::EfsFileSystem& file_system);

}  // namespace openefs::control::efs
