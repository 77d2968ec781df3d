#include "metadata/ops/namespace/lookup.h"

#include "metadata/ops/namespace/directory.h"
#include "metadata/ops/namespace/permission.h"
#include "metadata/state/snapshot_ancestry.h"
#include "metadata/state/snapshot_directory.h"

namespace openefs::metadata {

pb::FsError LookupOp::Apply(OperationContext& context, const Request& request,
                            pb::OperationResult*) {
  Inode directory;
  if (pb::FsError error = LoadCurrentDirectory(context, &directory); error != pb::FS_OK)
    return error;
  if (pb::FsError error = CheckName(request.name()); error != pb::FS_OK) return error;
  pb::FsError allowed = CheckMode(context.credentials, directory.record, kMayExecute);
  if (allowed != pb::FS_OK) return allowed;
  pb::DirentRecord entry;
  const std::optional<pb::FileRef> file = FindEntry(context.txn, directory, request.name(), &entry)
                                              ? EntryRef(directory, entry)
                                              : FindVirtualName(context, directory, request.name());
  if (!file.has_value()) return pb::FS_NOENT;
  if (NeedsAncestryCheck(context, context.registers.current()) &&
      !PassesAncestryCheck(context, *file))
    return pb::FS_NOENT;
  SetCurrent(context, *file);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
