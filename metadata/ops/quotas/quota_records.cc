#include "metadata/ops/quotas/quota_records.h"

#include "metadata/schema/quotas.h"
#include "metadata/schema/snapshots.h"
#include "metadata/state/inode.h"
#include "metadata/state/shard_table.h"
#include "metadata/state/snapshot_table.h"

namespace openefs::metadata {

bool HasLiveShard(const OperationContext& context) {
  const FileSystemId fs = context.fs_id;
  return IsSharded(fs) ? IsShardInUse(context.txn, fs) : IsFormatted(context.txn, fs);
}

pb::FsError CheckQuotasWritable(OperationContext& context) {
  if (!HasLiveShard(context)) return pb::FS_STALE;
  pb::SnapshotHead head = LoadSnapshotHead(context.txn, context.fs_id);
  if (head.read_only()) return pb::FS_ROFS;
  if (head.pin() != 0 || head.transferring() || head.hold() != pb::SnapshotHead::NOBODY ||
      head.frozen_until_ms() > context.environment.WallMs())
    return pb::FS_DELAY;
  if (head.frozen_until_ms() != 0) {  // the freeze has expired, so its snapshot must fail
    Thaw(&head);
    StoreSnapshotHead(context.txn, context.fs_id, head);
  }
  return pb::FS_OK;
}

void RemoveQuota(OperationContext& context, const pb::QuotaId& id, uint64_t revision) {
  StoreQuota(context.txn, context.fs_id, id, pb::QuotaRecord());
  pb::QuotaHead head = LoadQuotaHead(context.txn, context.fs_id);
  head.set_revision(std::max(head.revision(), revision));
  head.set_oldest_revision(revision);
  StoreQuotaHead(context.txn, context.fs_id, head);
}

bool HasUnlabelled(const OperationContext& context, std::optional<InodeId> tree) {
  return !KeysUnder(context.txn, UnlabelledPrefix(context.fs_id, tree), 1).empty();
}

pb::QuotaStatus QuotaStatusOf(const OperationContext& context, const pb::QuotaId& id) {
  const Transaction& txn = context.txn;
  const FileSystemId fs = context.fs_id;
  pb::QuotaStatus status;
  *status.mutable_id() = id;
  *status.mutable_record() = LoadQuota(txn, fs, id);
  *status.mutable_account() = LoadAccount(txn, fs, id, status.record());
  if (id.kind() == pb::QuotaId::USER || id.kind() == pb::QuotaId::GROUP)
    status.set_uncounted(LoadQuotaHead(txn, fs).owners_counted_below() != kAllOwnersCounted);
  if (id.kind() != pb::QuotaId::DIRECTORY) return status;
  status.set_uncounted(status.account().used().files() > 0 && HasUnlabelled(context, id.number()));
  if (Inode root; FindInode(txn, fs, id.number(), &root) && root.IsDirectory()) {
    *status.mutable_directory()->mutable_file() = root.Ref();
    status.mutable_directory()->set_parent(root.record.parent());
    status.mutable_directory()->set_tree(root.record.tree());
  }
  return status;
}

}  // namespace openefs::metadata
