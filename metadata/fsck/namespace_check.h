// The check of one file system: names, inodes, extents.
#pragma once

#include "metadata/fsck/blob_table.h"
#include "metadata/fsck/reporter.h"

namespace openefs::metadata {

void CheckNamespace(const KvSnapshot& snapshot, FileSystemId fs, BlobTable* blobs,
                    Reporter* reporter);

// The same for the view of a snapshot, without all that describes only the live tree.
void CheckTreeOfSnapshot(const KvSnapshot& view, FileSystemId fs, Reporter* reporter);

}  // namespace openefs::metadata
