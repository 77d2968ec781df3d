#include "control/backup_engine/extract.h"

#include "absl/strings/str_cat.h"
#include "common/return_if_error.h"
#include "control/backup_engine/local_sink.h"
#include "control/backup_engine/point_rows.h"

namespace openefs::control {
namespace {

bool ConcernsOneFile(const absl::Status& status) {
  return absl::IsDataLoss(status) || absl::IsFailedPrecondition(status);
}

absl::StatusOr<pb::BackupProgress> CountTotals(PointFiles& files,
                                               const std::vector<std::string>& paths) {
  FileSink discard;
  pb::BackupProgress counted;
  FileWalker walker(&files, &discard, &counted);
  OPENEFS_RETURN_IF_ERROR(walker.Start(paths));
  while (!walker.done()) {
    const absl::Status status = walker.Advance();
    if (!status.ok() && !ConcernsOneFile(status)) return status;
  }
  pb::BackupProgress totals;
  totals.set_total_rows(counted.rows());
  totals.set_total_bytes(counted.bytes());
  return totals;
}

}  // namespace

absl::StatusOr<pb::BackupProgress> ExtractPoint(const Repository& repository,
                                                const pb::BackupManifest& manifest,
                                                const ExtractOptions& options) {
  OPENEFS_RETURN_IF_ERROR(CheckRowFormat(manifest));
  PointFiles files(repository, manifest);
  const absl::StatusOr<BackedUpFile> root = files.Root();
  if (!root.ok()) return root.status();
  absl::StatusOr<pb::BackupProgress> progress = CountTotals(files, options.paths);
  if (!progress.ok()) return progress;

  LocalSink sink;
  OPENEFS_RETURN_IF_ERROR(sink.Start(options.target));
  FileWalker walker(&files, &sink, &*progress);
  OPENEFS_RETURN_IF_ERROR(walker.Start(options.paths));
  uint64_t errors = 0;
  while (!walker.done()) {
    const absl::Status status = walker.Advance();
    if (options.on_progress) options.on_progress(*progress);
    if (status.ok()) continue;
    sink.DiscardFile();
    if (!ConcernsOneFile(status)) return status;
    if (options.on_error) options.on_error(status);
    ++errors;
  }
  OPENEFS_RETURN_IF_ERROR(sink.Finish(*root));
  if (errors == 0) return progress;
  return absl::DataLossError(
      absl::StrCat(options.target, " is incomplete; paths with errors: ", errors));
}

}  // namespace openefs::control
