#include "metadata/ops/namespace/access.h"

#include "metadata/ops/namespace/permission.h"
#include "metadata/rules.h"
#include "metadata/schema/snapshots.h"
#include "metadata/state/inode.h"

namespace openefs::metadata {
namespace {

// RFC 8881 18.1: ACCESS4_*.
constexpr uint32_t kRead = 0x01;
constexpr uint32_t kLookup = 0x02;
constexpr uint32_t kModify = 0x04;
constexpr uint32_t kExtend = 0x08;
constexpr uint32_t kDelete = 0x10;
constexpr uint32_t kExecute = 0x20;

// Changing a directory needs search permission besides.
uint32_t AccessTo(const pb::Credentials& who, const Inode& inode, bool is_writable) {
  const auto permits = [&](uint32_t wanted) { return Permits(who, inode.record, wanted); };
  const bool is_directory = inode.IsDirectory();
  uint32_t access = 0;
  if (permits(kMayRead)) access |= kRead;
  if (permits(kMayExecute)) access |= is_directory ? kLookup : kExecute;
  if (is_writable && permits(kMayWrite | (is_directory ? kMayExecute : 0)))
    access |= kModify | kExtend | (is_directory ? kDelete : 0);
  return access;
}

// RFC 8881 18.1.3: rights that a file of that kind does not have are not answered for.
uint32_t KnownOf(const Inode& inode) {
  return inode.IsDirectory() ? kRead | kLookup | kModify | kExtend | kDelete
                             : kRead | kModify | kExtend | kExecute;
}

}  // namespace

pb::FsError AccessOp::Apply(OperationContext& context, const Request& request,
                            pb::OperationResult* result) {
  Inode inode;
  if (pb::FsError error = LoadCurrent(context, &inode); error != pb::FS_OK) return error;
  const bool is_writable =
      inode.snapshot == 0 && !LoadSnapshotHead(context.txn, inode.fs).read_only();
  result->set_access(request.mask() & AccessTo(context.credentials, inode, is_writable));
  if (context.environment.rules >= kRulesMinorZero) {
    result->set_known_access(request.mask() & KnownOf(inode));
  }
  return pb::FS_OK;
}

}  // namespace openefs::metadata
