// Opens that a front-end has made under its leases. It registers those that last, and all that a
// recall concerns. The others are *lost* if it expires, and their clients reclaim them (doubts.h).
#pragma once

#include "metadata/state/context.h"
#include "metadata/state/inode_leases.h"

namespace openefs::metadata {

// Whether a front-end of the segment's file system may open files for the client.
bool MayBeClaimed(const OperationContext& context, uint64_t client_id);

// Makes it an ordinary open. Does nothing if its client or file is gone, or the client is at its
// limit of states.
void RegisterOpen(OperationContext& context, const pb::LeasedOpen& open);

// Feature version 29 asked no client, and took every file of an expired holder for open for a day.
// These two replay its logs.
void NoteLostOpens(OperationContext& context, FileSystemId fs, const LeaseHolder& holder);
bool MayHaveLostOpens(const OperationContext& context, const pb::FileRef& file);
// For a file system that is deleted, or has no client in doubt. False: there are more.
[[nodiscard]] bool ForgetLostOpens(OperationContext& context, FileSystemId fs);

// The open that the stateid names, if a front-end has made it and it has no row. Otherwise 0.
uint64_t UnknownLeasedOpen(const OperationContext& context, const pb::Stateid& stateid);

// Which front-end may open files for the segment's client.
enum class Claimant { kNobody, kSender, kOther };
Claimant ClaimantOf(const OperationContext& context);

}  // namespace openefs::metadata
