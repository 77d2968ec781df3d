// Data of a file system that an earlier version of its data key encrypts than the one named, in
// runs that are worth being written anew as one blob. Each run is read, written, and told to
// COMMIT_MERGE with `old_data`. Shared blobs, and those of snapshots, are listed as rows to track
// and as relocations. The last item says where the next list goes on.
// FS_INVAL: `after` is nothing that a list has said.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct ListOldDataOp {
  using Request = pb::ListOldData;
  static constexpr bool kMutating = false;
  static constexpr bool kInSystemGroup = false;
  // What it looks at, and one plan more.
  static constexpr uint64_t kMaxRows = 16'384 + 1'000 + kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
