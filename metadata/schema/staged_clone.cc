#include "metadata/schema/staged_clone.h"

#include <utility>

#include "common/check.h"
#include "metadata/schema/keys.h"

namespace openefs::metadata {
namespace {

pb::PurgeRecord PurgeFromFirstCut(const pb::InodeRecord& file) {
  pb::PurgeRecord purge;
  purge.set_next_offset(file.cuts(0).offset());
  return purge;
}

}  // namespace

std::optional<pb::StagedClone> FindStagedClone(const FileData& target) {
  pb::PurgeRecord purge;
  const bool found = target.record.cuts_size() > 0 &&
                     target.txn.GetRecord(keys::Purge(target.fs, target.inode), &purge);
  if (!found || !purge.has_clone()) return std::nullopt;
  return purge.clone();
}

bool IsCloneRunning(const FileData& target, const pb::StagedClone& clone) {
  return target.now_ms < clone.deadline_ms() && target.record.change() == clone.target_change();
}

void BeginStagedClone(const FileData& target, uint64_t offset) {
  pb::InodeRecord& file = target.record;
  OPENEFS_CHECK(file.cuts().empty() && offset >= file.size());
  // One generation for the staged extents, and one for the cut that covers them.
  file.set_data_generation(file.data_generation() + 2);
  pb::Cut* cut = file.add_cuts();
  cut->set_offset(offset);
  cut->set_generation(file.data_generation());
}

void SaveStagedClone(const FileData& target, pb::StagedClone clone) {
  clone.set_deadline_ms(target.now_ms + kCloneStepTimeoutMs);
  pb::PurgeRecord purge = PurgeFromFirstCut(target.record);
  *purge.mutable_clone() = std::move(clone);
  target.txn.PutRecord(keys::Purge(target.fs, target.inode), purge);
}

void CommitStagedClone(const FileData& target) {
  target.record.clear_cuts();
  target.txn.Delete(keys::Purge(target.fs, target.inode));
}

void AbandonStagedClone(const FileData& target) {
  target.txn.PutRecord(keys::Purge(target.fs, target.inode), PurgeFromFirstCut(target.record));
}

}  // namespace openefs::metadata
