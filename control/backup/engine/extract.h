// Copies the files of a recovery point to a local directory. It needs no cluster.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "control/backup/repository/repository.h"

namespace openefs::control {

struct ExtractOptions {
  std::string target;                   // must not exist
  std::vector<std::string> paths = {};  // none: everything
  std::function<void(const pb::BackupProgress&)> on_progress = nullptr;
  std::function<void(const absl::Status&)> on_error = nullptr;  // of one file or directory
};

// Leaves out damaged files and saves the rest; the result is then DATA_LOSS.
absl::StatusOr<pb::BackupProgress> ExtractPoint(const Repository& repository,
                                                const pb::BackupManifest& manifest,
                                                const ExtractOptions& options);

}  // namespace openefs::control
