// Recomputes the quota accounts and the queue of unlabelled directories from a shard's inodes.
#pragma once

#include "metadata/fsck/reporter.h"
#include "metadata/kv/kv.h"

namespace openefs::metadata {

void CheckQuotaRows(const KvSnapshot& snapshot, FileSystemId fs, Reporter* reporter);

}  // namespace openefs::metadata
