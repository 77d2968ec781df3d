// Ends the guests of clients and sessions that have ended in shard 0, with their slots, opens and
// locks. Shard 0 hears it last, and forgets that others had to be told. FS_STALE: the shard is
// gone.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct DismissGuestsOp {
  using Request = pb::DismissGuests;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kMostRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
