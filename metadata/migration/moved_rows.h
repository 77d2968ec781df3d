// Rows of a file system that the group does not serve come and go here. What the group derives from
// them is kept in step: references of blobs, the orders of repairs and of kept orphans, owners and
// counts of clients, indices of states. No blob is ever queued to be collected on that account,
// because another group's files use it.
#pragma once

#include "common/ids.h"
#include "metadata/migration/row_walk.h"
#include "metadata/state/context.h"

namespace openefs::metadata {

// Writes or removes a row as the old group sent it.
//   FS_INVAL  No walk over this file system finds such a row.
//   FS_EXIST  Its blob, client or state has an id that this group uses or is going to use.
//   FS_DQUOT  The group has kMaxClients, or kMaxGuests.
[[nodiscard]] pb::FsError TakeMovedRow(OperationContext& context, FileSystemId fs,
                                       const MovedRow& row);

// Removes a row that a walk has found. Nothing happens if it is not there any more.
void DropMovedRow(OperationContext& context, const std::string& key);

// Removes the row with its indices, if it is an open or a lock state of `fs`.
void DropMovedState(OperationContext& context, FileSystemId fs, const std::string& key);

}  // namespace openefs::metadata
