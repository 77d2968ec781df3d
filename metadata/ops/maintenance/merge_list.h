// Fills the result of LIST_MERGES. Its caller decides which files are due, where their search goes
// on and when the list is full.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "metadata/ops/operation.h"
#include "metadata/schema/merges.h"
#include "metadata/state/inode.h"

namespace openefs::metadata {

// A row of the merge queue, with its file.
struct QueuedMerge {
  std::string key;
  pb::MergeRecord record;
  Inode inode;
};

class MergeList {
 public:
  // The list may read `max_rows`, and a little more.
  MergeList(const OperationContext& context, uint64_t max_rows, pb::MergesResult* result);

  bool MayRead() const { return context_.txn.rows() < last_row_; }
  bool MayTrack() const;

  QueuedMerge Load(absl::string_view key, absl::string_view value) const;
  // FindScatteredRun with the rows that are left. The rows to track go to the list.
  std::optional<ScatteredRun> FindRun(const Inode& inode, RunSearch search, uint64_t* from);

  // An item without a plan.
  pb::MergesResult::Merge* Add(std::string key, const Inode& inode, uint64_t offset);
  pb::MergesResult::Merge* AddRun(const QueuedMerge& queued, ScatteredRun run);

 private:
  void AddRowsToTrack(FileSystemId fs, pb::TrackExtents track);

  const OperationContext& context_;
  const uint64_t last_row_;
  pb::MergesResult& result_;
  int rows_to_track_ = 0;
};

// Such a file's move ends first. Its small pieces are merged once it is quiet.
bool IsBackInStandard(const pb::InodeRecord& file);

}  // namespace openefs::metadata
