// Which operations of clients may run, given the snapshots, freeze, hold and pin of their shard.
#pragma once

#include "metadata/state/context.h"

namespace openefs::metadata {

// Whether it is a client's, and changes more than opens, locks and sessions.
bool ChangesFiles(const pb::Operation& operation);
// Whether it takes room in the store because of snapshots, even if it removes something.
bool SavesVersions(const Transaction& txn, FileSystemId fs, const pb::Operation& operation);

// FS_OK, FS_ROFS, FS_XDEV, or FS_DELAY if it has to wait. Ends a freeze that has expired.
[[nodiscard]] pb::FsError PassSnapshotGate(OperationContext& context,
                                           const pb::Operation& operation);

}  // namespace openefs::metadata
