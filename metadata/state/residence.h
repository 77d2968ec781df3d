// Whether a group serves a file system. A group may have rows of one that it does not serve, while
// that migrates (docs/internals/groups.md). Those rows may not fit together, and nothing but the
// migration may act on them.
#pragma once

#include <memory>
#include <string>

#include "common/ids.h"
#include "metadata/schema/keys.h"
#include "metadata/state/context.h"

namespace openefs::metadata {

// SERVING if the file system never migrated from or to this group.
pb::Residence FindResidence(const Transaction& txn, FileSystemId fs);

// With how far the rows have come.
pb::ResidenceResult DescribeResidence(const Transaction& txn, FileSystemId fs);

// Reads no row under rules without migration, and for file system 0, which stands for "none".
bool Serves(const Transaction& txn, const ApplyEnvironment& environment, FileSystemId fs);
inline bool Serves(const OperationContext& context, FileSystemId fs) {
  return Serves(context.txn, context.environment, fs);
}

// Scans a queue of files or blobs from `begin` on, and skips the file systems that are not served.
std::unique_ptr<KvIterator> ScanServed(const OperationContext& context, KeyTag queue,
                                       const std::string& begin);

// Whether the group has every row of the file system. It then answers for the file system's blobs.
// One group at least does at any time, and for a moment two.
constexpr bool IsWhole(pb::Residence::State state) {
  return state != pb::Residence::ARRIVING && state != pb::Residence::GONE;
}

// The file system whose changed rows the group notes; 0: none. There is one at a time.
FileSystemId LeavingFileSystem(const Transaction& txn, const ApplyEnvironment& environment);

// The file system whose files use the blob, if a migration has sent the blob; otherwise 0.
FileSystemId FileSystemOfBlob(const Transaction& txn, BlobId id);

// Whether this group's record of the blob only waits for a migration to go on.
bool IsBlobElsewhere(const Transaction& txn, BlobId id);

}  // namespace openefs::metadata
