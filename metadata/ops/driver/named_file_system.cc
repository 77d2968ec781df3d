#include "metadata/ops/driver/named_file_system.h"

#include <algorithm>
#include "common/shards.h"
#include "metadata/contract/merge_key.h"
#include "metadata/contract/shard_choice.h"
#include "metadata/state/residence.h"

namespace openefs::metadata {
namespace {

// 0: none.
FileSystemId NamedBy(const pb::Operation& operation) {
  switch (operation.kind_case()) {
    case pb::Operation::kPutFile:
      return operation.put_file().file().fs_id();
    case pb::Operation::kPutRoot:
      return operation.put_root().fs_id();
    case pb::Operation::kFormatFileSystem:
      return operation.format_file_system().fs_id();
    case pb::Operation::kPurgeFileSystem:
      return operation.purge_file_system().fs_id();
    case pb::Operation::kCommitMerge:
      return FileSystemOfMerge(operation.commit_merge().key()).value_or(0);
    case pb::Operation::kCommitRelocation:
      return FileSystemOfMerge(operation.commit_relocation().key()).value_or(0);
    case pb::Operation::kTrackExtents:
      return operation.track_extents().fs_id();
    case pb::Operation::kListPackable:
      return operation.list_packable().fs_id();
    case pb::Operation::kCommitPack:
      return operation.commit_pack().fs_id();
    case pb::Operation::kTendPackQueue:
      return operation.tend_pack_queue().fs_id();
    case pb::Operation::kListOldData:
      return operation.list_old_data().fs_id();
    case pb::Operation::kReadMeter:
      return operation.read_meter().fs_id();
    case pb::Operation::kNoteAccess:
      return operation.note_access().fs_id();
    case pb::Operation::kListDueFiles:
      return operation.list_due_files().fs_id();
    case pb::Operation::kListEarlyMoves:
      return operation.list_early_moves().fs_id();
    case pb::Operation::kApplyLifecycle:
      return operation.apply_lifecycle().fs_id();
    case pb::Operation::kFindDirectories:
      return operation.find_directories().fs_id();
    default:
      return 0;
  }
}

// Only a visit can follow such a file's links, which may lead to other shards.
bool NamesShardedFile(const pb::SegmentRequest& request) {
  const pb::Registers& registers = request.registers();
  return IsSharded(registers.current().fs_id()) || IsSharded(registers.saved().fs_id()) ||
         std::ranges::any_of(request.operations(), [](const pb::Operation& operation) {
           return IsOfClients(operation) && IsSharded(NamedBy(operation));
         });
}

}  // namespace

bool ServesSegment(const Transaction& txn, const ApplyEnvironment& environment,
                   const pb::SegmentRequest& request) {
  if (IsShardVisit(request)) return Serves(txn, environment, request.fs_id());
  if (NamesShardedFile(request)) return false;
  FileSystemId served = 0;
  const auto serves = [&](FileSystemId fs) {
    if (fs == 0 || fs == served) return true;
    served = fs;
    return Serves(txn, environment, fs);
  };
  if (!serves(request.fs_id()) || !serves(request.registers().current().fs_id())) return false;
  for (const pb::Operation& operation : request.operations()) {
    if (!serves(NamedBy(operation))) return false;
  }
  return true;
}

}  // namespace openefs::metadata
