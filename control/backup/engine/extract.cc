#include "control/backup/engine/extract.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/backup/engine/file_stager.h"
#include "control/backup/engine/local_sink.h"
#include "control/backup/engine/point_rows.h"

namespace openefs::control {
namespace {

// So many files wait in one directory. More mean fewer passes over packs that directories share.
constexpr size_t kMaxStagedFiles = 262'144;

// Collects regular files without reading their inodes.
struct InodeCollector final : FileSink {
  bool TakeEntry(const pb::DirentRecord& entry) override {
    inodes.push_back(entry.inode());
    return true;
  }

  std::vector<InodeId> inodes;
};

bool ConcernsOneFile(const absl::Status& status) {
  return absl::IsDataLoss(status) || absl::IsFailedPrecondition(status);
}

absl::StatusOr<std::vector<InodeId>> CollectNextFiles(FileWalker& walker, InodeCollector& sink) {
  while (!walker.done() && sink.inodes.size() < kMaxStagedFiles) {
    const absl::Status status = walker.Advance();
    if (!ConcernsOneFile(status)) OPENEFS_RETURN_IF_ERROR(status);
  }
  return std::exchange(sink.inodes, {});
}

absl::StatusOr<pb::BackupProgress> CountTotals(PointFiles& files,
                                               const pb::BackupManifest& manifest,
                                               const std::vector<std::string>& paths) {
  InodeCollector collector;
  pb::BackupProgress counted;
  FileWalker walker(&files, &collector, &counted);
  OPENEFS_RETURN_IF_ERROR(walker.Start(paths));
  while (!walker.done()) {
    OPENEFS_ASSIGN_OR_RETURN(std::vector<InodeId> inodes, CollectNextFiles(walker, collector));
    if (paths.empty()) continue;
    std::ranges::sort(inodes);
    for (const InodeId inode : inodes) {
      const absl::StatusOr<BackedUpFile> file = files.Load(inode);
      if (!ConcernsOneFile(file.status())) OPENEFS_RETURN_IF_ERROR(file.status());
      if (file.ok()) AddProgress(0, file->record.data_bytes(), counted);
    }
  }
  pb::BackupProgress totals;
  totals.set_total_rows(counted.rows());
  totals.set_total_bytes(paths.empty() ? manifest.root().data_bytes() : counted.bytes());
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
  absl::StatusOr<pb::BackupProgress> progress = CountTotals(files, manifest, options.paths);
  if (!progress.ok()) return progress;

  LocalSink sink;
  OPENEFS_RETURN_IF_ERROR(sink.Start(options.target));
  FileWalker walker(&files, &sink, &*progress);
  OPENEFS_RETURN_IF_ERROR(walker.Start(options.paths));
  InodeCollector collector;
  pb::BackupProgress collected;
  FileWalker ahead(&files, &collector, &collected);
  OPENEFS_RETURN_IF_ERROR(ahead.Start(options.paths));
  const auto report = [&] {
    if (options.on_progress) options.on_progress(*progress);
  };
  FileStager stager(&files, &sink, &*progress, report);
  uint64_t errors = 0;
  while (!walker.done()) {
    if (progress->rows() >= collected.rows() && !ahead.done() && !walker.is_in_file()) {
      OPENEFS_ASSIGN_OR_RETURN(std::vector<InodeId> inodes, CollectNextFiles(ahead, collector));
      OPENEFS_RETURN_IF_ERROR(stager.Stage(std::move(inodes)));
    }
    const absl::Status status = walker.Advance();
    report();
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
