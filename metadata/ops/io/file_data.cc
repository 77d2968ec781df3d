#include "metadata/ops/io/file_data.h"

#include <algorithm>

#include "metadata/ops/namespace/permission.h"
#include "metadata/state/access_check.h"
#include "metadata/state/quota_limits.h"

namespace openefs::metadata {

pb::FsError CheckMayReadData(OperationContext& context, const pb::Stateid& stateid,
                             const Inode& inode) {
  if (pb::FsError error = RequireRegular(inode); error != pb::FS_OK) return error;
  bool checked = false;
  const pb::FsError state = CheckIoState(context, stateid, inode.Ref(), false, &checked);
  if (state != pb::FS_OK || checked) return state;
  // A client has to read a program of mode 0111 in order to run it.
  const bool allowed = MayReadData(context.credentials, inode.record);
  return allowed ? pb::FS_OK : pb::FS_ACCESS;
}

pb::FsError CheckMayWriteData(OperationContext& context, const pb::Stateid& stateid,
                              const Inode& inode) {
  if (pb::FsError error = RequireRegular(inode); error != pb::FS_OK) return error;
  bool checked = false;
  const pb::FsError state = CheckIoState(context, stateid, inode.Ref(), true, &checked);
  if (state != pb::FS_OK || checked) return state;
  return CheckMode(context.credentials, inode.record, kMayWrite);
}

pb::FsError LoadForSpaceChange(OperationContext& context, const pb::Stateid& stateid,
                               uint64_t offset, uint64_t length, Inode* inode) {
  if (pb::FsError error = LoadCurrent(context, inode); error != pb::FS_OK) return error;
  if (!inode->IsRegular()) return pb::FS_WRONG_TYPE;  // RFC 7862 15.1.3, 15.4.3
  if (length == 0 || length > UINT64_MAX - offset) return pb::FS_INVAL;
  return CheckMayWriteData(context, stateid, *inode);
}

pb::FsError FinishDataChange(OperationContext& context, uint64_t min_size, Inode* inode) {
  inode->record.set_size(std::max(inode->record.size(), min_size));
  inode->record.set_mode(
      ModeAfterDataChange(context.credentials, inode->record, context.environment.rules));
  TouchContents(context.environment, inode);
  return StoreWithinQuotas(context, inode);
}

}  // namespace openefs::metadata
