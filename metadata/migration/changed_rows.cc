#include "metadata/migration/changed_rows.h"

#include <string>
#include <vector>

#include "metadata/state/residence.h"
#include "metadata/store/keys.h"

namespace openefs::metadata {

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
  for (const std::string& key : changed) NoteChangedRow(txn, fs, key);
}

}  // namespace openefs::metadata
