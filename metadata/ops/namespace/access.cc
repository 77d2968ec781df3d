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
uint32_t ForDirectory(uint32_t mode) {
  uint32_t access = 0;
  if (mode & kMayRead) access |= kRead;
  if (mode & kMayExecute) access |= kLookup;
  if ((mode & kMayWrite) && (mode & kMayExecute)) access |= kModify | kExtend | kDelete;
  return access;
}

uint32_t ForOthers(uint32_t mode) {
  uint32_t access = 0;
  if (mode & kMayRead) access |= kRead;
  if (mode & kMayWrite) access |= kModify | kExtend;
  if (mode & kMayExecute) access |= kExecute;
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
  uint32_t mode = Granted(context.credentials, inode.record, kMayRead | kMayWrite | kMayExecute);
  if (inode.snapshot != 0 || LoadSnapshotHead(context.txn, inode.fs).read_only())
    mode &= ~kMayWrite;
  result->set_access(request.mask() & (inode.IsDirectory() ? ForDirectory(mode) : ForOthers(mode)));
  if (context.environment.rules >= kRulesMinorZero) {
    result->set_known_access(request.mask() & KnownOf(inode));
  }
  return pb::FS_OK;
}

}  // namespace openefs::metadata
