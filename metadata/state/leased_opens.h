// Opens that a front-end has made under its leases. It registers those that last, and all that a
// recall concerns. The others are *lost* if it expires: nobody knows them, so every file that it
// held may be open.
//
// Only front-ends of release 0.2.0 made such opens. This code replays their logs.
#pragma once

#include "metadata/state/context.h"
#include "metadata/state/inode_leases.h"

namespace openefs::metadata {

// False: no client is claimed any more, and a lost open is an unknown stateid.
bool AllowsLeasedOpens(const OperationContext& context);

// Makes it an ordinary open. Does nothing if its client or file is gone, or the client is at its
// limit of states.
void RegisterOpen(OperationContext& context, const pb::LeasedOpen& open);

// Before a holder is removed that has not left.
void NoteLostOpens(OperationContext& context, FileSystemId fs, const LeaseHolder& holder);
// True for kKeepOrphansMs after that.
bool MayHaveLostOpens(const OperationContext& context, const pb::FileRef& file);
// For a file system that is deleted. False: there are more.
[[nodiscard]] bool ForgetLostOpens(OperationContext& context, FileSystemId fs);

// The open that the stateid names, if a front-end has made it and it has no row. Otherwise 0.
uint64_t UnknownLeasedOpen(const OperationContext& context, const pb::Stateid& stateid);

// Which front-end may open files for the segment's client.
enum class Claimant { kNobody, kSender, kOther };
Claimant ClaimantOf(const OperationContext& context);

}  // namespace openefs::metadata
