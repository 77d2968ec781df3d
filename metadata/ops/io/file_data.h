// What the operations on a regular file's data share.
#pragma once

#include "metadata/ops/operation.h"
#include "metadata/schema/extent_walk.h"
#include "metadata/state/delegations.h"
#include "metadata/state/inode.h"

namespace openefs::metadata {

// The most rows that one step of a change touches.
inline constexpr uint64_t kRowsToChangeData =
    kRowsToFree + kRowsOfDenials + kRowsOfDelegations + kFewRows;

// By the stateid, or else by the mode. Errors of RequireRegular and CheckIoState, and FS_ACCESS.
[[nodiscard]] pb::FsError CheckMayReadData(OperationContext& context, const pb::Stateid& stateid,
                                           const Inode& inode);
[[nodiscard]] pb::FsError CheckMayWriteData(OperationContext& context, const pb::Stateid& stateid,
                                            const Inode& inode);

// For ALLOCATE and DEALLOCATE. FS_WRONG_TYPE; FS_INVAL: the range is empty or overflows.
[[nodiscard]] pb::FsError LoadForSpaceChange(OperationContext& context, const pb::Stateid& stateid,
                                             uint64_t offset, uint64_t length, Inode* inode);

// Extends the file to at least `min_size`, drops set-id bits, updates the times and stores it.
// FS_DQUOT.
[[nodiscard]] pb::FsError FinishDataChange(OperationContext& context, uint64_t min_size,
                                           Inode* inode);

inline FileExtents ExtentsOf(const OperationContext& context, const Inode& inode) {
  return {context.txn, inode.view.get(), inode.fs, inode.id, inode.record};
}

}  // namespace openefs::metadata
