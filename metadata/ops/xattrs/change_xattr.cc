#include "metadata/ops/xattrs/change_xattr.h"

#include <string>

#include "common/limits.h"
#include "metadata/ops/namespace/permission.h"
#include "metadata/schema/versions.h"
#include "metadata/schema/xattrs.h"
#include "metadata/state/delegations.h"
#include "metadata/state/inode.h"
#include "metadata/state/quota_limits.h"

namespace openefs::metadata {
namespace {

pb::FsError CheckMayChangeXattrs(const pb::Credentials& who, const Inode& inode) {
  if (!inode.IsRegular() && !inode.IsDirectory()) return pb::FS_PERM;
  const bool is_sticky = inode.IsDirectory() && (inode.record.mode() & kSticky) != 0;
  if (is_sticky && !OwnerOrSuperuser(who, inode.record)) return pb::FS_PERM;
  return CheckMode(who, inode.record, kMayWrite);
}

}  // namespace

pb::FsError ChangeXattr(OperationContext& context, absl::string_view name,
                        std::optional<absl::string_view> value, pb::SetXattr::Mode mode,
                        pb::OperationResult* result) {
  Inode inode;
  if (pb::FsError error = LoadCurrent(context, &inode); error != pb::FS_OK) return error;
  if (pb::FsError error = CheckXattr(name, value.value_or("")); error != pb::FS_OK) return error;
  if (pb::FsError error = CheckMayChangeXattrs(context.credentials, inode); error != pb::FS_OK) {
    return error;
  }
  const std::string key = keys::Xattr(inode.fs, inode.id, name);
  std::string old_value;
  const bool exists = context.txn.Get(key, &old_value);
  if (exists && mode == pb::SetXattr::CREATE) return pb::FS_EXIST;
  if (!exists && mode == pb::SetXattr::REPLACE) return pb::FS_NOXATTR;

  const uint32_t count = inode.record.xattr_count() - (exists ? 1 : 0) + (value ? 1 : 0);
  const size_t bytes = inode.record.xattr_bytes() - (exists ? name.size() + old_value.size() : 0) +
                       (value ? name.size() + value->size() : 0);
  if (count > kMaxXattrsPerFile || bytes > kMaxXattrBytesPerFile) return pb::FS_XATTR2BIG;
  if (pb::FsError error = YieldDelegations(context, &inode); error != pb::FS_OK) return error;

  if (value.has_value()) {
    PutVersioned(context.txn, key, std::string(*value));
  } else {
    DeleteVersioned(context.txn, key);
  }
  const uint64_t change_before = inode.record.change();
  inode.record.set_xattr_count(count);
  inode.record.set_xattr_bytes(static_cast<uint32_t>(bytes));
  TouchStatus(context.environment, &inode);
  SetChange(context.environment.rules, change_before, inode, result->mutable_change());
  return StoreWithinQuotas(context, &inode);
}

}  // namespace openefs::metadata
