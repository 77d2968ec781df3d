// The backups of one file system in one store. They share data, so jobs treat them as a unit.
#pragma once

#include <string>
#include <vector>

#include "control/backup/service/record_keys.h"
#include "metadata/client/record_store.h"
#include "proto/backup.pb.h"

namespace openefs::control {

struct BackupSeries {
  static BackupSeries Of(const pb::RecoveryPoint& point) {
    return {point.source().account(), point.source().id(), point.store()};
  }
  static BackupSeries Of(const pb::BackupJob& job) {
    return {job.account(), job.file_system(), job.store()};
  }

  template <typename... Names>
  std::string Key(const char* kind, const Names&... names) const {
    return backup_keys::Key(kind, account, file_system, store, names...);
  }
  std::string FileSystemKey(const char* kind) const {
    return backup_keys::Key(kind, account, file_system);
  }
  // As the subject of a stopped job.
  std::string Name() const { return file_system + " in backup store " + store; }

  std::string account;
  std::string file_system;
  std::string store;
};

// The points of the series' file system in all stores, in the order of their ids.
absl::StatusOr<std::vector<pb::RecoveryPoint>> ListPointsOfSource(metadata::RecordStore& records,
                                                                  const BackupSeries& series);

}  // namespace openefs::control
