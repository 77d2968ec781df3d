// What `backup ls` and `backup find` share: opening a recovery point, and printing its files.
#pragma once

#include <string>

#include "absl/functional/function_ref.h"
#include "cli/input/efs_command.h"
#include "control/backup/engine/file_lister.h"
#include "host/stores/store_options.h"

namespace openefs::cli {

struct BrowseOptions : EfsOptions {
  BackupStoreOptions store;  // without a URL, the cluster supplies the store and its key
  std::string point;
  control::FileQuery query;
};

// Adds all but the query.
void AddBrowseOptions(CLI::App& command, BrowseOptions* options);

// Damage is reported at once, and fails the call only after all other files were visited.
absl::Status ForEachFileOfPoint(const BrowseOptions& options,
                                absl::FunctionRef<void(control::ListedFile)> visit);

// One line as of `ls -ln`, with the whole path, or of JSON.
void PrintListedFile(const control::ListedFile& file, bool json);

}  // namespace openefs::cli
