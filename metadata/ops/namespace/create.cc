#include "metadata/ops/namespace/create.h"

#include "common/limits.h"
#include "metadata/ops/namespace/directory.h"
#include "metadata/ops/namespace/permission.h"
#include "metadata/rules.h"
#include "metadata/state/snapshot_directory.h"

namespace openefs::metadata {
namespace {

bool IsDevice(pb::FileType type) {
  return type == pb::BLOCK_DEVICE || type == pb::CHARACTER_DEVICE;
}

// RFC 8881 18.4: OPEN makes regular files; named attributes there are none.
pb::FsError CheckType(const OperationContext& context, const pb::Create& request) {
  switch (request.type()) {
    case pb::BLOCK_DEVICE:
    case pb::CHARACTER_DEVICE:
      return context.environment.rules >= kRulesDevices ? pb::FS_OK : pb::FS_BADTYPE;
    case pb::REGULAR:
      return request.allow_regular() && context.environment.rules >= kRulesRestoredFiles
                 ? pb::FS_OK
                 : pb::FS_BADTYPE;
    case pb::DIRECTORY:
    case pb::FIFO:
    case pb::SOCKET:
      return pb::FS_OK;
    case pb::SYMLINK:
      if (request.symlink_target().empty()) return pb::FS_INVAL;
      return request.symlink_target().size() > kMaxSymlinkBytes ? pb::FS_NAMETOOLONG : pb::FS_OK;
    default:
      return pb::FS_BADTYPE;
  }
}

// As Linux orders it: a name that is there is EEXIST even where nothing may be made.
pb::FsError CheckVacant(const OperationContext& context, const Inode& directory,
                        absl::string_view name) {
  if (pb::FsError error = CheckName(name); error != pb::FS_OK) return error;
  pb::FsError allowed = CheckMode(context.credentials, directory.record, kMayExecute);
  if (allowed != pb::FS_OK) return allowed;
  if (NamesSnapshotDirectory(context, directory, name)) return pb::FS_EXIST;
  pb::DirentRecord entry;
  return FindEntry(context.txn, directory, name, &entry) ? pb::FS_EXIST : pb::FS_OK;
}

// Whoever may make a device may read every disk of the client on which he then opens it. Linux asks
// for CAP_MKNOD, which here is root's alone, but for whiteouts (0, 0), with which overlays say that
// a name is gone.
bool MayMakeDevice(const pb::Credentials& who, const pb::Create& request) {
  const pb::DeviceNumber& device = request.device();
  const bool whiteout =
      request.type() == pb::CHARACTER_DEVICE && device.major() == 0 && device.minor() == 0;
  return who.uid() == 0 || whiteout;
}

void SetDevice(OperationContext& context, const pb::DeviceNumber& number, Inode* device) {
  *device->record.mutable_device() = number;
  StoreInode(context.txn, device);
}

void SetTarget(OperationContext& context, const std::string& target, Inode* symlink) {
  symlink->record.set_symlink_target(target);
  symlink->record.set_size(target.size());
  StoreInode(context.txn, symlink);
}

}  // namespace

pb::FsError CreateOp::Apply(OperationContext& context, const Request& request,
                            pb::OperationResult* result) {
  Inode directory;
  if (pb::FsError error = LoadCurrentDirectory(context, &directory); error != pb::FS_OK)
    return error;
  if (pb::FsError error = CheckType(context, request); error != pb::FS_OK) return error;
  pb::FsError error = CheckVacant(context, directory, request.name());
  if (error != pb::FS_OK) return error;
  const uint64_t before = directory.record.change();
  Inode child;
  error = CreateEntry(context, &directory, request.name(), request.type(), request.attributes(),
                      &child);
  if (error != pb::FS_OK) return error;
  if (IsDevice(request.type())) {
    if (!MayMakeDevice(context.credentials, request)) return pb::FS_PERM;
    SetDevice(context, request.device(), &child);
  }
  if (request.type() == pb::SYMLINK) SetTarget(context, request.symlink_target(), &child);
  SetChange(context.environment.rules, before, directory, result->mutable_change());
  SetCurrent(context, child.Ref());
  return pb::FS_OK;
}

}  // namespace openefs::metadata
