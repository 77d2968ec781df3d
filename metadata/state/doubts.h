// Clients that may have opens which were lost with a front-end (docs/internals/leases.md). Only the
// client knows them, and it is asked as after a server's restart (RFC 8881 8.4.2.1):
//
//   the holder expires -> its claimed clients are *in doubt*, and its files may be open
//     -> SEQUENCE tells the client -> it makes a session and reclaims every open
//     -> RECLAIM_COMPLETE drops what it has not reclaimed, and ends the doubt
//
// No other client waits for that. A file that may be open outlasts its last name (orphans.h), and
// its former permissions are remembered.
#pragma once

#include <cstdint>
#include <vector>

#include "metadata/state/context.h"
#include "metadata/state/inode.h"
#include "metadata/state/inode_leases.h"
#include "proto/records.pb.h"

namespace openefs::metadata {

// A client that is running sends a request within its lease, which may last an hour. One that has
// died must not hold the space of removed files for long.
inline constexpr uint64_t kDoubtMs = 2ull * 60 * 60 * 1000;

// Whether the client is of a kind that is known to reclaim, and has finished mounting.
bool KnowsHowToReclaim(const OperationContext& context, const pb::ClientRecord& client);
// Whether it could be asked now. Linux drops unlocks while it reclaims, so it must have no locks.
bool MayBeAskedToReclaim(const OperationContext& context, const pb::ClientRecord& client);

// Before a holder is removed that has not left.
void BeginDoubts(OperationContext& context, FileSystemId fs, const LeaseHolder& holder);
// The caller stores or removes the record. Nothing happens if it has no doubt.
void EndDoubt(Transaction& txn, pb::ClientRecord* client);

bool IsInDoubt(const OperationContext& context, const pb::ClientRecord& client);
// Of the segment's client.
bool IsInDoubt(const OperationContext& context);

// Whether some client in doubt may have the file open.
bool MayBeOpenInDoubt(const OperationContext& context, const pb::FileRef& file);
// Before the file's mode, owner or group may change.
void RememberPermissions(OperationContext& context, const Inode& inode);
// Those with which it may have been opened, besides its present ones.
std::vector<pb::LostOpensRecord::Permissions> FormerPermissions(const OperationContext& context,
                                                                const pb::FileRef& file);

}  // namespace openefs::metadata
