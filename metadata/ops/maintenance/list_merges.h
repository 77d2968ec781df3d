// Files of the merge queue that are left alone for a while, each with the runs of its bytes
// that are worth being written anew as blobs (metadata/schema/merges.h). `after`: the key of the
// last answer; empty: from the start.
//   with a plan                  read it, write it as a blob, and say so with COMMIT_MERGE
//   offset UINT64_MAX, no plan   nothing is worth it: COMMIT_MERGE without a blob
//   no plan                      go on behind this key
// The position in a file belongs to the caller, which gets it as a MergeScan and sends it back with
// later lists.
//
// Control nodes divide the work (work_share.h). The node that has a file's first stripe is its
// owner. Only the owner ends a pass, after a scan of the whole file that finds nothing. A file that
// clients are changing is not divided.
//
// FS_INVAL: no key of the queue.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct ListMergesOp {
  using Request = pb::ListMerges;
  static constexpr bool kMutating = false;
  static constexpr bool kInSystemGroup = false;
  // What it looks at, and one plan more.
  static constexpr uint64_t kMaxRows = 16'384 + 1'000 + kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
