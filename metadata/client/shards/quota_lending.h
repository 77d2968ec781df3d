// The front-end's part in the quotas of Max I/O (docs/internals/quotas.md).
#pragma once

#include "metadata/client/shards/shard_client.h"

namespace openefs::metadata {

// Asks shard 0 for what `shard` lacks, after recalling unused grants if necessary. Puts the grant
// or the refusal into `travel`. False: there is neither, because the quota has changed or a
// snapshot is in the way. In each case the operation is to run again.
Task<absl::StatusOr<bool>> BorrowQuota(ShardClient& client, FileSystemId shard,
                                       pb::QuotaShortfall shortfall, pb::Travel* travel);

// Replaces one shard's usage of the quotas in `attributes` with that of all shards.
Task<absl::Status> SumQuotaUsage(ShardClient& client, pb::Attributes* attributes);

}  // namespace openefs::metadata
