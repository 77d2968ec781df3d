#include "metadata/migration/changed_rows.h"

#include <string>
#include <vector>

#include "metadata/schema/keys.h"
#include "metadata/state/residence.h"
#include "proto/records.pb.h"

namespace openefs::metadata {
namespace {

FileSystemId FileSystemOfOwnersState(absl::string_view state_by_owner) {
  KeyReader reader(state_by_owner);
  reader.SkipPrefix();
  (void)reader.U64();  // the client
  (void)reader.U8();   // the kind
  return reader.U64();
}

// A state that was removed no longer tells its file system, but the key of its index does. Where
// states of several file systems go at once, the new group is told of some that it never had.
void AddChangedStates(const Transaction& txn, FileSystemId fs, size_t mark,
                      std::vector<std::string>* changed) {
  std::vector<std::string> removed;
  bool may_be_of_fs = false;
  txn.VisitChangesSince(mark, [&](absl::string_view key, const std::optional<std::string>& value) {
    if (TagOf(key) == KeyTag::kStateByOwner) may_be_of_fs |= FileSystemOfOwnersState(key) == fs;
    if (TagOf(key) != KeyTag::kState) return;
    if (!value.has_value()) {
      removed.emplace_back(key);
    } else if (ParseStored<pb::StateRecord>(key, *value).file().fs_id() == fs) {
      changed->emplace_back(key);
    }
  });
  if (may_be_of_fs) changed->insert(changed->end(), removed.begin(), removed.end());
}

}  // namespace

FileSystemId FileSystemOfRow(const Transaction& txn, absl::string_view key) {
  if (key.size() < kKeyPrefixBytes) return 0;
  KeyReader reader(key);
  const FileSystemId fs = reader.U64();
  const auto tag = static_cast<KeyTag>(reader.U8());
  if (fs != keys::kClusterWide) {
    return tag == KeyTag::kStateByFile || tag == KeyTag::kDelegationByFile ? 0 : fs;
  }
  if (reader.Rest().size() < 2 * sizeof(uint64_t)) return 0;
  switch (tag) {
    case KeyTag::kPurgeQueue:
    case KeyTag::kMergeQueue:
      return reader.U64();
    case KeyTag::kRepairQueue:
      return FileSystemOfBlob(txn, reader.Blob());
    default:
      return 0;
  }
}

void NoteChangedRow(Transaction& txn, FileSystemId fs, absl::string_view key) {
  txn.Put(keys::ChangedRow(fs, key), "");
}

void NoteChangedRows(Transaction& txn, FileSystemId fs, size_t mark) {
  std::vector<std::string> changed;
  txn.VisitChangesSince(mark, [&](absl::string_view key, const auto&) {
    if (FileSystemOfRow(txn, key) == fs) changed.emplace_back(key);
  });
  AddChangedStates(txn, fs, mark, &changed);
  for (const std::string& key : changed) NoteChangedRow(txn, fs, key);
}

}  // namespace openefs::metadata
