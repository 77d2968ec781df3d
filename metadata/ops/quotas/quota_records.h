// What the operations on quotas share. All of it is about the segment's shard.
#pragma once

#include <optional>

#include "metadata/state/context.h"

namespace openefs::metadata {

bool HasLiveShard(const OperationContext& context);

// Whether versioned rows may change. FS_STALE: the shard is gone. FS_ROFS: it is a replica.
// FS_DELAY: a snapshot is being taken or restored.
[[nodiscard]] pb::FsError CheckQuotasWritable(OperationContext& context);

// Whether the quota may have changed since shard 0 was at `revision`.
inline bool IsOutdated(uint64_t revision, const pb::QuotaHead& head, const pb::QuotaRecord& quota) {
  return revision < head.oldest_revision() || revision < quota.version();
}

// No late request from before `revision` can bring the quota back.
void RemoveQuota(OperationContext& context, const pb::QuotaId& id, uint64_t revision);

// Without `tree`: under any label.
bool HasUnlabelled(const OperationContext& context, std::optional<InodeId> tree);
pb::QuotaStatus QuotaStatusOf(const OperationContext& context, const pb::QuotaId& id);

}  // namespace openefs::metadata
