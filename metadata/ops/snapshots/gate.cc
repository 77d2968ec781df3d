#include "metadata/ops/snapshots/gate.h"

#include "metadata/contract/mutations.h"
#include "metadata/contract/operation_properties.h"
#include "metadata/ops/operation.h"
#include "metadata/schema/snapshots.h"
#include "metadata/state/share.h"
#include "metadata/state/snapshot_table.h"

namespace openefs::metadata {
namespace {

// 0: the operation is about no file.
FileSystemId GatedFileSystem(const OperationContext& context, const pb::Operation& operation) {
  FileSystemId fs = context.registers.current().fs_id();
  if (operation.has_put_file()) fs = operation.put_file().file().fs_id();
  if (operation.has_put_root()) fs = operation.put_root().fs_id();
  return fs != 0 && context.visit != nullptr ? context.fs_id : fs;
}

}  // namespace

bool ChangesFiles(const pb::Operation& operation) {
  if (operation.has_open()) return operation.open().create_mode() != pb::Open::NO_CREATE;
  return PropertiesOf(operation).subject == OperationProperties::Subject::kFile &&
         !operation.has_refuse_write() && IsMutating(operation);
}

bool SavesVersions(const Transaction& txn, FileSystemId fs, const pb::Operation& operation) {
  return !operation.has_open() && ChangesFiles(operation) &&
         LoadSnapshotHead(txn, fs).newest() != 0;
}

pb::FsError PassSnapshotGate(OperationContext& context, const pb::Operation& operation) {
  const FileSystemId fs = GatedFileSystem(context, operation);
  if (fs == 0 || !IsOfClients(operation) || operation.has_refuse_write()) return pb::FS_OK;
  pb::SnapshotHead head = LoadSnapshotHead(context.txn, fs);
  const bool changes = ChangesFiles(operation);
  const bool writes = changes || (operation.open().share_access() & kShareWrite) != 0;
  if (writes && (context.registers.current().snapshot() != 0 || head.read_only()))
    return pb::FS_ROFS;
  if (context.registers.saved().snapshot() != 0) {
    if (operation.has_rename()) return pb::FS_ROFS;
    if (operation.has_link()) return pb::FS_XDEV;
  }
  const bool has_no_tree = head.transferring() && head.pin() == 0;
  if (head.hold() == pb::SnapshotHead::EVERYBODY || has_no_tree) return pb::FS_DELAY;
  if (!changes) return pb::FS_OK;
  if (head.hold() != pb::SnapshotHead::NOBODY || head.pin() != 0) return pb::FS_DELAY;
  if (head.frozen_until_ms() == 0) return pb::FS_OK;
  if (context.environment.WallMs() < head.frozen_until_ms()) return pb::FS_DELAY;
  // The cut fails from now on. So a wrong clock can fail a snapshot, but cannot tear it.
  Thaw(&head);
  StoreSnapshotHead(context.txn, fs, head);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
