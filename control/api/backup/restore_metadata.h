// The Metadata of StartRestoreJob, which says where to restore.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "control/api/backup/resources.h"

namespace openefs::control::backup {

class RestoreMetadata {
 public:
  explicit RestoreMetadata(const efs::Input& input);

  // Refuses unknown keys and malformed flags.
  std::optional<ApiError> Check() const;

  bool IsNewFileSystem() const { return IsTrue("newFileSystem"); }
  // The id of the existing destination.
  std::string FileSystemFor(const Call& call, const pb::RecoveryPoint& point) const;
  // The members of CreateFileSystem for a new one. What the metadata omits is like the source, as
  // far as this cluster allows.
  boost::json::object CreationRequestFor(const Call& call, const pb::RecoveryPoint& point) const;

  std::optional<ApiError> ReadPaths(pb::BackupJob::Restore& restore) const;

 private:
  std::string Get(const char* key, const std::string& otherwise = "") const;
  bool IsTrue(const char* key) const;
  void AddEncryption(const Call& call, const pb::EfsFileSystem& source,
                     boost::json::object& request) const;

  std::map<std::string, std::string> values_;  // by key in lower case, since AWS ignores the case
};

}  // namespace openefs::control::backup
