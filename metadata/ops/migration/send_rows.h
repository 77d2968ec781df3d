// Answers with the batch of rows that follows the one that the new group has taken: rows that have
// changed, rows that were never sent, and after the seal the rows of clients. The group remembers a
// batch's keys until the next one is asked for, so a batch whose answer was lost is sent again.
//   FS_STALE  The file system does not leave by that migration, or that batch is not the next one.
//   FS_XDEV   A client from before exports holds files of this file system and of another.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct SendRowsOp {
  using Request = pb::SendRows;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
