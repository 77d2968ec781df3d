// Row versions: the first change of a row after a snapshot saves the old value, or that there was
// none, under the number of that snapshot. In snapshot S a row is its first version numbered S or
// higher, and otherwise the live row (view.h).
//
// The key of a versioned row begins with an inode of its shard, and names in it have no NUL.
#pragma once

#include <optional>
#include <string>

#include "metadata/kv/transaction.h"
#include "metadata/schema/keys.h"
#include "proto/records.pb.h"

namespace openefs::metadata {

// In key order.
inline constexpr KeyTag kVersionedTags[] = {KeyTag::kInode,          KeyTag::kDirentByName,
                                            KeyTag::kDirentByCookie, KeyTag::kExtent,
                                            KeyTag::kXattr,          KeyTag::kQuota};
bool IsVersioned(KeyTag tag);

// Every change of a versioned row goes through these. Each counts as one row against an operation's
// limit; saving a version adds up to twelve to the entry's.
//
// The version of an extent takes a blob reference of its own and changes the usage row. So change
// the row before dropping the live extent's reference, and hold no UsageRecord across the call.
void PutVersioned(Transaction& txn, std::string key, std::string value);
void DeleteVersioned(Transaction& txn, std::string key);

// Passes the version of `row` from a snapshot that is being deleted to the one before it, or frees
// it. `previous` is null if there is none.
void ReleaseVersion(Transaction& txn, absl::string_view row, uint64_t snapshot,
                    const pb::SnapshotRecord* previous, uint64_t now_ms);

// `key` is that of an extent or of a version of one.
std::optional<pb::ExtentRecord> FindExtentRow(const Transaction& txn, absl::string_view key);
// Gives such a row other storage for the same bytes, and saves no version. The counts in the inode
// of a live extent are the caller's.
void RepointExtentRow(Transaction& txn, const std::string& key, const pb::ExtentRecord& old,
                      const pb::ExtentRecord& fresh, uint64_t now_ms);

// ---- formats

inline InodeId InodeOfRow(absl::string_view row) {
  return KeyReader(row.substr(kKeyPrefixBytes)).U64();
}

struct VersionId {
  std::string row;  // the whole key of the live row
  uint64_t snapshot = 0;
};
VersionId ParseVersionKey(absl::string_view key);
VersionId ParseChangedKey(absl::string_view key);

// Without a value: the row did not exist.
std::string EncodeVersion(std::optional<absl::string_view> value);
std::optional<absl::string_view> DecodeVersion(absl::string_view stored);

// The stored version that decides what `row` is in a snapshot. Without a value: the live row does.
std::optional<std::string> FindVersion(const Transaction& txn, absl::string_view row,
                                       uint64_t snapshot);

// Whether `key` is that of an extent or of a version of one.
bool MayHoldExtent(absl::string_view key);
// The serialized ExtentRecord in any row of the store, if it has one.
std::optional<absl::string_view> ExtentInRow(absl::string_view key, absl::string_view value);
// The same for its blob. Without a value also if the row does not parse.
std::optional<pb::BlobExtent> BlobInRow(absl::string_view key, absl::string_view value);
// What the version of an extent adds to the usage row.
pb::UsageRecord UsageOfVersion(const pb::ExtentRecord& extent);

}  // namespace openefs::metadata
