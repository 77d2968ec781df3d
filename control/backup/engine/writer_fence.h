// Detects a second writer with this cluster's identity: a clone, or the cluster itself before it
// went back in time. Each step of a backup draws a random token, adds it to the cluster's records
// and then writes it to the store. So a stored token that the records lack is another writer's.
//
// Any writer may add backups. Only a sole writer may delete, because the records that justify a
// deletion know nothing of the other writer. Calls block.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "control/backup/repository/repository.h"
#include "metadata/client/record_store.h"

namespace openefs::control {

// Replaces this cluster's token for the file system with a new one.
absl::Status AnnounceWriter(metadata::RecordStore& records, const Repository& repository,
                            const std::string& file_system);

// FAILED_PRECONDITION: another writer has backed up this file system.
absl::Status CheckSoleWriter(metadata::RecordStore& records, const Repository& repository,
                             const std::string& file_system);

// Returns the file systems for which CheckSoleWriter fails, sorted.
absl::StatusOr<std::vector<std::string>> FindOtherWriters(metadata::RecordStore& records,
                                                          const Repository& repository);

// Makes this cluster the sole writer, until another one runs a backup again.
absl::Status TakeOverStore(metadata::RecordStore& records, const Repository& repository);

// Removes this cluster's tokens for a file system that will have no more backups.
absl::Status ForgetWriter(metadata::RecordStore& records, const Repository& repository,
                          const std::string& file_system);

}  // namespace openefs::control
