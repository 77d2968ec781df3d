#include "metadata/ops/namespace/lookup_parent.h"

#include "metadata/ops/namespace/directory.h"
#include "metadata/ops/namespace/permission.h"
#include "metadata/rules.h"
#include "metadata/state/inode.h"
#include "metadata/state/shard_visit.h"
#include "metadata/state/snapshot_directory.h"

namespace openefs::metadata {
namespace {

// Somebody who sees all of the file system may have moved the directory out of the export; what is
// above it then is none of the export's business.
bool LeadsOut(const OperationContext& context, const Inode& directory, const pb::FileRef& root) {
  if (context.visit != nullptr) return !context.visit->crossing.climb().found();
  InodeId above = directory.record.parent();
  for (int depth = 0; depth <= kMaxDepth; ++depth) {
    if (above == root.inode()) return false;
    if (above == kRootInode) return true;
    Inode next;
    if (!FindInode(directory.Rows(context.txn), directory.fs, above, &next)) return true;
    above = next.record.parent();
  }
  return true;
}

}  // namespace

pb::FsError LookupParentOp::Apply(OperationContext& context, const Request& request,
                                  pb::OperationResult*) {
  Inode directory;
  if (pb::FsError error = LoadCurrentDirectory(context, &directory); error != pb::FS_OK)
    return error;
  pb::FsError allowed = CheckMode(context.credentials, directory.record, kMayExecute);
  if (allowed != pb::FS_OK) return allowed;
  if (const std::optional<pb::FileRef> parent = FindVirtualParent(directory)) {
    SetCurrent(context, *parent);
    return pb::FS_OK;
  }
  if (directory.id == kRootInode) return pb::FS_NOENT;
  // In a snapshot the way up ends where the client has entered, which is inside its export.
  const bool bounded = context.environment.rules >= kRulesExports && request.has_root() &&
                       request.root().inode() != kRootInode && directory.entered_at == 0;
  if (bounded && directory.id == request.root().inode()) return pb::FS_NOENT;
  if (bounded && LeadsOut(context, directory, request.root())) return pb::FS_NOENT;
  Inode parent;
  const pb::FsError error = LoadLinked(context, directory.fs, directory.record.parent(), &parent);
  if (error == pb::FS_OK) SetCurrent(context, parent.Ref());
  return error;
}

}  // namespace openefs::metadata
