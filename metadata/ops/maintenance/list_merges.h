// Files of the merge queue that are left alone for a while, each with the first run of its bytes
// that is worth being written anew as one blob (metadata/schema/merges.h). `after`: the key of the
// last answer; empty: from the start.
//   with a plan                  read it, write it as a blob, and say so with COMMIT_MERGE
//   offset UINT64_MAX, no plan   nothing is worth it: COMMIT_MERGE without a blob
//   no plan                      it takes longer to look: go on behind this key
// A file that moves to another class may have several runs, all as of one generation.
// With a share, see list_merge_share.h.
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
