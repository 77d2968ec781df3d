// Blobs with missing fragments: by what they miss, then by placement group, then by blob. `after`
// is a key of the queue or the beginning of some (metadata/contract/repair_key.h): the list begins
// behind all of those; empty: from the start. FS_INVAL: no key of the queue. Blobs for which
// another group answers during a migration are skipped.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct ListRepairsOp {
  using Request = pb::ListRepairs;
  static constexpr bool kMutating = false;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = 7 * 4'096 + kFewRows;  // a batch, and one that is skipped
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
