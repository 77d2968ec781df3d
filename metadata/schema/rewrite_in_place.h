// Class moves and key changes of files that snapshots share. Each extent keeps its key, length and
// generation, gets other storage for the same bytes, and saves no version. So snapshots follow the
// data, hold no second copy, and their diffs do not have it.
#pragma once

#include <optional>

#include "absl/functional/function_ref.h"
#include "metadata/schema/merges.h"

namespace openefs::metadata {

// The first adjacent whole extents of one class that are `wanted` and fit into a blob. Looks at
// some hundred from `*from` on, and moves that behind them; UINT64_MAX: to the end.
std::optional<ScatteredRun> FindWholeExtents(
    const Transaction& txn, FileSystemId fs, InodeId inode, const pb::InodeRecord& file,
    absl::FunctionRef<bool(const pb::ExtentRecord&)> wanted, uint64_t* from);

// `blob` has the file's bytes from `offset` on. False: those are not adjacent whole extents, and
// nothing was done.
[[nodiscard]] bool RewriteInPlace(const FileData& data, uint64_t offset, const pb::NewBlob& blob);

}  // namespace openefs::metadata
