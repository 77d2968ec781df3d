// A directory that is created under a default quota, a *home*, has its quota from that entry on.
//
// On Max I/O only shard 0 can add a quota, and the home may be in any shard. So the home gets its
// label at once, and carries the record. The first creation in it must borrow, which takes the
// record to shard 0 and from there to all shards.
#pragma once

#include "metadata/state/inode.h"

namespace openefs::metadata {

pb::QuotaRecord RecordOfDefault(const pb::DefaultQuota& rule);

// For a new directory, before it is stored.
void ApplyDefaultQuota(OperationContext& context, const Inode& parent, Inode* home);
// For a directory that has got another owner.
void ApplyDefaultQuotaToOwner(OperationContext& context, const Inode& home);

// Whether this is an empty home on Max I/O whose quota the segment's shard lacks.
bool AwaitsFirstQuota(const OperationContext& context, const Inode& directory);
// Before a creation in the directory, which the caller stores. FS_DQUOT: the shard has to borrow.
[[nodiscard]] pb::FsError RequireFirstQuota(OperationContext& context, Inode* directory);

}  // namespace openefs::metadata
