#include "metadata/service/lock_changes.h"

#include "common/crc64.h"
#include "common/snapshots.h"
#include "metadata/schema/keys.h"

namespace openefs::metadata {

void LockChanges::Note(const Changes& changes, uint64_t index) {
  for (const ChangedRow& row : changes) {
    if (TagOf(row.first) != KeyTag::kLockRange) continue;
    const absl::string_view file =
        absl::string_view(row.first).substr(0, kKeyPrefixBytes + sizeof(InodeId));
    indices_.at(Crc64(file) % kPlaces) = index;
  }
}

void LockChanges::Reset(uint64_t index) {
  for (std::atomic<uint64_t>& each : indices_) each = index;
}

const std::atomic<uint64_t>& LockChanges::IndexOf(const pb::FileRef& file) const {
  return indices_.at(Crc64(keys::LocksOfFile(file.fs_id(), FileIdOf(file))) % kPlaces);
}

}  // namespace openefs::metadata
