// What `backup ls` and `backup find` share: opening a recovery point, and printing its files.
#pragma once

#include <string>
#include <vector>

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
void AddBrowseOptions(CLI::App& command, const char* point_help, BrowseOptions* options);

struct OpenedPoint {
  control::Repository repository;
  pb::BackupManifest manifest;
};

// Of a file system, its newest.
absl::StatusOr<OpenedPoint> OpenPoint(const BrowseOptions& options);

struct OpenedPoints {
  std::vector<OpenedPoint> points;  // newest first
  absl::Status problem;             // some could not be opened, which has been reported
};
// Of a file system, all.
absl::StatusOr<OpenedPoints> OpenPoints(const BrowseOptions& options);

// Damage is reported at once, and fails the call only after all other files were visited.
absl::Status ForEachFileOfPoint(const OpenedPoint& point, const control::FileQuery& query,
                                absl::FunctionRef<void(control::ListedFile)> visit);

// As of `ls -ln`, with the whole path.
std::string ListedFileLine(const control::ListedFile& file);
// That line, or one of JSON.
void PrintListedFile(const control::ListedFile& file, bool json);

}  // namespace openefs::cli
