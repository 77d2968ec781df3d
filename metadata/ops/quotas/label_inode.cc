#include "metadata/ops/quotas/label_inode.h"

#include "common/quota_amount.h"
#include "metadata/ops/namespace/directory.h"
#include "metadata/state/quota_trees.h"

namespace openefs::metadata {
namespace {

pb::FsError LabelRoot(OperationContext& context, Inode* directory) {
  if (directory->id == kRootInode) return pb::FS_INVAL;
  Inode parent;
  const pb::FsError error = LoadLinked(context, directory->fs, directory->record.parent(), &parent);
  if (error != pb::FS_OK) return error;
  const pb::QuotaRecord quota =
      LoadQuota(context.txn, context.fs_id, MakeQuotaId(pb::QuotaId::DIRECTORY, directory->id));
  const bool is_root = quota.version() != 0 && quota.state() != pb::QuotaRecord::DELETING;
  SetLabel(is_root ? directory->id : parent.record.tree(), directory);
  StoreInode(context.txn, directory);
  return pb::FS_OK;
}

}  // namespace

pb::FsError LabelInodeOp::Apply(OperationContext& context, const Request& request,
                                pb::OperationResult* result) {
  Inode directory;
  if (pb::FsError error = LoadCurrentDirectory(context, &directory); error != pb::FS_OK)
    return error;
  if (request.name().empty()) return LabelRoot(context, &directory);
  NamedFile entry;
  const pb::FsError error = FindNamed(context, directory, request.name(), &entry);
  if (error != pb::FS_OK) return error;
  *result->mutable_file() = entry.inode.Ref();
  if (!NeedsLabel(directory, entry.inode)) return pb::FS_OK;
  SetLabel(directory.record.tree(), &entry.inode);
  StoreInode(context.txn, &entry.inode);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
