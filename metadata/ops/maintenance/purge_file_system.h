// Removes what a file system has, as much as one entry may (metadata/state/budget.h), as if
// somebody removed file by file: so whatever else still runs on it finds a sound namespace or none.
// What is open is closed. The result says whether there is more; the root directory goes last.
// A shard stops serving first, and goes inode by inode, for its names lead into other shards.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct PurgeFileSystemOp {
  using Request = pb::PurgeFileSystem;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
