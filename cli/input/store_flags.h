// The arguments that name a backup store or a bucket, and unlock it.
#pragma once

#include <vector>

#include "host/stores/store_options.h"

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace openefs::cli {

// Adds the store as a positional argument, its recovery key and the S3 options.
void AddBackupStoreOptions(CLI::App& command, BackupStoreOptions* options);
CLI::Option* AddRecoveryKeyOption(CLI::App& command, BackupStoreOptions* options);
std::vector<CLI::Option*> AddS3Options(CLI::App& command, BackupStoreOptions* options);
CLI::Option* AddAsOfOption(CLI::App& command, BackupStoreOptions* options);

}  // namespace openefs::cli
