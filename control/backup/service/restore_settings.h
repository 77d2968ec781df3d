// Gives a restored file system the settings and access points of its source.
#pragma once

#include <string>

#include "control/core/records/draft.h"
#include "proto/backup.pb.h"

namespace openefs::control {

// Creates the next few access points and counts them in `job` and `file_system`, which the caller
// stores. False: there was none left.
bool RestoreNextAccessPoints(Draft& draft, const pb::BackupManifest& manifest, pb::BackupJob& job,
                             pb::EfsFileSystem& file_system);

// The policy then names the new file system and its access points, in `region`.
void RestoreFileSystemSettings(const pb::BackupManifest& manifest, const pb::BackupJob& job,
                               const std::string& region, pb::EfsFileSystem& file_system);

// Notes in a new manifest whom its file system admits.
absl::Status RecordAccessRules(metadata::RecordStore& records, pb::BackupManifest& manifest);

// The copy admits whom its source admitted at the backup and, if this cluster has it, admits now.
absl::Status RestoreAccessRules(metadata::RecordStore& records, Draft& draft,
                                const pb::BackupManifest& manifest, const pb::BackupJob& job,
                                pb::EfsFileSystem& file_system);

}  // namespace openefs::control
