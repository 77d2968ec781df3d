// A directory that is created under a default quota, a *home*, has its quota from that entry on.
//
// On Max I/O only shard 0 can add a quota, and the home may be in any shard. So the home is only
// marked, and refuses links from outside. The first creation in it must borrow, which takes the
// default's limit to shard 0 and from there to all shards, and then labels the home. If the home
// has left its default before that, it is an ordinary directory.
#pragma once

#include "metadata/state/inode.h"

namespace openefs::metadata {

pb::QuotaRecord RecordOfDefault(const pb::DefaultQuota& rule);

// For a new directory, before it is stored.
void ApplyDefaultQuota(OperationContext& context, const Inode& parent, Inode* home);
// For a directory that has got another owner.
void ApplyDefaultQuotaToOwner(OperationContext& context, const Inode& home);

// Whether this is an empty home on Max I/O that has yet to take the label of its quota.
bool AwaitsFirstQuota(const OperationContext& context, const Inode& directory);
// Before a creation in the directory, which the caller stores. FS_DQUOT: the shard has to borrow.
[[nodiscard]] pb::FsError RequireFirstQuota(OperationContext& context, Inode* directory);

}  // namespace openefs::metadata
