// The check of the snapshots of one file system.
#pragma once

#include "metadata/fsck/blob_table.h"
#include "metadata/fsck/reporter.h"
#include "metadata/kv/kv.h"
#include "proto/snapshot.pb.h"

namespace openefs::metadata {

// Empty if there is none.
pb::SnapshotHead FindSnapshotHead(const KvSnapshot& store, FileSystemId fs);

// The records, and all versions with their index, blob references and bytes. Then the trees of the
// oldest, the newest and the pinned snapshot: each takes as long as the live one.
void CheckSnapshots(const KvSnapshot& store, FileSystemId fs, BlobTable* blobs, Reporter* reporter);

}  // namespace openefs::metadata
