// Blobs and who refers to them: reference counts, the queue of what nobody refers to any more, and
// the queue of what is not yet durable in all fragments.
#pragma once

#include <cstdint>

#include "common/blob_ids.h"
#include "metadata/kv/transaction.h"
#include "proto/records.pb.h"

namespace openefs::metadata {

// A blob that lost its last reference stays readable this long, for READs that were planned before
// (they may still be fetching it) and for followers of their retries.
inline constexpr uint64_t kCollectDelayMs = 60'000;

// One more extent uses it.
void AddBlobReference(Transaction& txn, const pb::BlobExtent& extent);

// One extent fewer. Without any, the blob goes to the collect queue.
void DropBlobReference(Transaction& txn, const pb::BlobExtent& extent, uint64_t now_ms);

// Of a file system that migrates to this group. False: the group knows the blob as another file
// system's, or as garbage.
[[nodiscard]] bool AdoptBlobReference(Transaction& txn, FileSystemId fs,
                                      const pb::BlobExtent& extent);

// One extent fewer of a file system that another group serves. Without any, this group no longer
// knows the blob.
void ForgetBlobReference(Transaction& txn, const pb::BlobExtent& extent);

// Notes whose files use a blob.
void LabelBlob(Transaction& txn, FileSystemId fs, BlobId id);

// A blob whose commit is over for good. Unless some extent uses it, or did, it goes to the collect
// queue.
void CollectIfUnknown(Transaction& txn, const pb::NewBlob& blob, uint64_t now_ms);

// Whether some extent uses it, or it is queued to be collected.
bool BlobIsKnown(const Transaction& txn, BlobId id);

// Of one that some extent uses; 0: of others.
uint32_t ReferencedBlobLength(const Transaction& txn, BlobId id);

// Whether an extent may use it: not once it is queued to be collected, and never under another
// length.
bool MayReferTo(const Transaction& txn, const pb::NewBlob& blob);

// These fragments have to be rebuilt too. Nothing happens to a blob that no extent uses.
void QueueRepair(Transaction& txn, BlobId id, uint32_t missing_mask);

// These fragments are durable. Nothing happens to a blob that is not queued.
void FinishRepair(Transaction& txn, BlobId id, uint32_t repaired_mask);

}  // namespace openefs::metadata
