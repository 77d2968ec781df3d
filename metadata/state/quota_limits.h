// Enforces and reports quotas in the operations of clients. StoreInode only charges them.
#pragma once

#include "metadata/state/inode.h"

namespace openefs::metadata {

// As StoreInode, for an operation that may have added data. FS_DQUOT: the file has grown and one of
// its quotas is now above its limit, or above what the shard was granted. The operation must then
// be rolled back.
[[nodiscard]] pb::FsError StoreWithinQuotas(OperationContext& context, Inode* inode);

// The same check for a new inode, after it and its directory were stored.
[[nodiscard]] pb::FsError CheckQuotasOfNewInode(OperationContext& context, const Inode& inode);

// After the rollback of an operation that failed with FS_DQUOT in a shard: what it has to borrow.
pb::QuotaShortfall ShortfallOf(const OperationContext& context);

// Credits a grant to the shard. One that is repeated or out of date changes nothing.
void AcceptQuotaGrant(OperationContext& context, const pb::QuotaGrant& grant);

// Adds the quotas that `df` shows: that of the inode's tree, then that of the file system.
void FillQuotas(const Transaction& txn, const Inode& inode, pb::Attributes* attributes);

}  // namespace openefs::metadata
