// The rows in which two states of a shard differ.
//
// A row of an inode below the older state's watermark can differ only if it has a version between
// the two, so the kChanged ranges of those snapshots are merged. Every row between the two
// watermarks is new, so that range is scanned. Neither depends on the size of the file system.
#pragma once

#include "common/ids.h"
#include "metadata/kv/transaction.h"
#include "proto/common.pb.h"
#include "proto/transfer.pb.h"

namespace openefs::metadata {

// Reads one bounded page, exempt from the operation's limit on rows.
// FS_NOENT: a snapshot does not exist.
[[nodiscard]] pb::FsError DiffStates(const Transaction& txn, FileSystemId fs,
                                     const pb::ReadDiff& request, pb::DiffResult* page);

}  // namespace openefs::metadata
