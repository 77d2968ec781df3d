// Bounded walks over long ranges of a file, live or in a snapshot.
#pragma once

#include <cstdint>

#include "absl/functional/function_ref.h"
#include "metadata/schema/extents.h"
#include "metadata/schema/view.h"

namespace openefs::metadata {

struct FileExtents {
  const Transaction& txn;
  const View* view;  // null: the live file
  FileSystemId fs;
  InodeId inode;
  const pb::InodeRecord& record;
};

// Returns false to end the walk before this extent.
using ExtentVisitor = absl::FunctionRef<bool(const Extent&)>;

// Visits in order the extents that overlap [begin, end) and are not dead. Ends after `max_extents`,
// which counts dead ones too. Returns how far it came: all else before that offset is a hole.
// That is beyond `begin` unless the visitor refused the first extent.
[[nodiscard]] uint64_t WalkExtents(const FileExtents& file, uint64_t begin, uint64_t end,
                                   size_t max_extents, ExtentVisitor visit);

}  // namespace openefs::metadata
