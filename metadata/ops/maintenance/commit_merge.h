// Puts a blob in place of the extents whose bytes it has, as LIST_MERGES gave them. Nothing that a
// client can see changes but space_used. If those bytes have changed since they were listed,
// nothing happens: the client's write wins. WriteResult.kept_blob says whether the blob is used;
// one that is not goes to the collect queue. Without a blob: nothing is worth merging here any
// more. FS_INVAL: no key of the queue, or too long a blob.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct CommitMergeOp {
  using Request = pb::CommitMerge;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kRowsToFree + kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
