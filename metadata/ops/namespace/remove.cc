#include "metadata/ops/namespace/remove.h"

#include "metadata/ops/namespace/directory.h"
#include "metadata/ops/namespace/permission.h"
#include "metadata/state/delegations.h"
#include "metadata/state/file_audit.h"

namespace openefs::metadata {

pb::FsError RemoveOp::Apply(OperationContext& context, const Request& request,
                            pb::OperationResult* result) {
  Inode directory;
  if (pb::FsError error = LoadCurrentDirectory(context, &directory); error != pb::FS_OK)
    return error;
  NamedFile victim;
  pb::FsError error = FindNamed(context, directory, request.name(), &victim);
  if (error != pb::FS_OK) return error;
  error = CheckMayUnlink(context.credentials, directory.record, victim.inode.record);
  if (error != pb::FS_OK) return error;
  if (HasEntries(context, victim.inode)) return pb::FS_NOTEMPTY;
  error = YieldName(context, &victim.inode);
  if (error != pb::FS_OK) return error;
  const uint64_t before = directory.record.change();
  RemoveEntry(context, &directory, request.name(), victim.entry);
  DropLink(context, &victim.inode);
  StoreInode(context.txn, &directory);
  SetChange(context.environment.rules, before, directory, result->mutable_change());
  AuditEntry(context, pb::FileAuditEvent::REMOVE,
             {.directory = directory.id, .name = request.name(), .file = &victim.inode});
  return pb::FS_OK;
}

}  // namespace openefs::metadata
