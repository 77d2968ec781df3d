#include "metadata/schema/versions.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/metering/storage.h"
#include "common/violations.h"
#include "metadata/rules.h"
#include "metadata/schema/blobs.h"
#include "metadata/schema/extents.h"
#include "metadata/schema/invariants.h"
#include "metadata/schema/snapshots.h"

namespace openefs::metadata {
namespace {

constexpr size_t kSnapshotNumberBytes = sizeof(uint64_t);

FileSystemId FileSystemOfRow(absl::string_view key) { return KeyReader(key).U64(); }

// `sign`: 1 for a version that comes, -1 for one that goes.
void CountVersion(Transaction& txn, FileSystemId fs, uint64_t number,
                  const pb::ExtentRecord& extent, int64_t sign) {
  const pb::UsageRecord share = UsageOfVersion(extent);
  pb::UsageRecord usage;
  (void)txn.GetRecord(keys::Usage(fs), &usage);  // none: all zero
  metering::AddUsage(share, sign, &usage);
  txn.PutRecord(keys::Usage(fs), usage);
  std::optional<pb::SnapshotRecord> snapshot = FindSnapshot(txn, fs, number);
  if (!snapshot.has_value()) ThrowViolation(fs, absl::StrCat("snapshot ", number, " is missing"));
  snapshot->set_bytes(snapshot->bytes() + sign * share.snapshot_bytes());
  if (snapshot->bytes() < 0)  // no data depends on it
    ReportViolation(DescribeViolation(fs, absl::StrCat("snapshot ", number, " is undercounted")));
  StoreSnapshot(txn, fs, *snapshot);
}

// Callers have only a transaction, so the feature version comes from its row.
bool KeepsSharing(const Transaction& txn) {
  const std::string key = keys::Rules();
  const std::string* stored = txn.Peek(key);
  return stored != nullptr &&
         ParseStored<pb::RulesRecord>(key, *stored).version() >= kRulesKeptSharing;
}

// Without the fields that reads, delegations and class moves change. No snapshot needs those.
std::string WithoutBookkeeping(pb::InodeRecord inode) {
  inode.clear_delegations();
  inode.clear_recall_until_ms();
  inode.clear_recall_stands();
  inode.clear_revoked_ms();
  inode.clear_remover();
  inode.clear_kept();
  inode.clear_idle_since_minute();
  inode.clear_indexed();
  inode.clear_storage_class();
  inode.clear_moving();
  inode.clear_returning();
  inode.clear_moved_early_minute();
  inode.clear_awaits_relocation();
  inode.clear_ia_bytes();
  inode.clear_archive_bytes();
  inode.clear_data_generation();
  return inode.SerializeAsString();
}

bool IsBookkeeping(const Transaction& txn, absl::string_view row, const std::string& old_value,
                   const std::string& new_value) {
  if (TagOf(row) != KeyTag::kInode) return false;
  const auto before = ParseStored<pb::InodeRecord>(row, old_value);
  const auto after = ParseStored<pb::InodeRecord>(row, new_value);
  return before.change() == after.change() && KeepsSharing(txn) &&
         WithoutBookkeeping(before) == WithoutBookkeeping(after);
}

void AddVersion(Transaction& txn, absl::string_view row, uint64_t snapshot, std::string stored) {
  std::string key = keys::Version(row, snapshot);
  if (const auto value = ExtentInRow(key, stored)) {
    auto extent = ParseStored<pb::ExtentRecord>(key, *value);
    RequireCountedBlob(txn, key, extent);
    // No pass over a file visits its versions, so they are tracked from the start.
    if (extent.has_blob() && !extent.blob().tracked() && KeepsSharing(txn)) {
      extent.mutable_blob()->set_tracked(true);
      stored = EncodeVersion(extent.SerializeAsString());
    }
    AddBlobReference(txn, key, extent);
    CountVersion(txn, FileSystemOfRow(row), snapshot, extent, 1);
  }
  // The index has the version's first byte, so that later changes need not read inline data.
  txn.Put(keys::Changed(snapshot, row), stored.substr(0, 1));
  txn.Put(std::move(key), std::move(stored));
}

void EraseVersion(Transaction& txn, absl::string_view row, uint64_t snapshot) {
  txn.Delete(keys::Version(row, snapshot));
  txn.Delete(keys::Changed(snapshot, row));
}

bool ExistsAfter(const Transaction& txn, absl::string_view row, uint64_t snapshot) {
  const std::optional<std::string> later = FindVersion(txn, row, snapshot + 1);
  return later.has_value() ? !later->empty() : txn.Contains(row);
}

// The index decides whether a snapshot inherits a version. If it were wrong, the snapshot would
// lose the version that it reads, or have its own overwritten.
void RequireIndexedVersion(const Transaction& txn, absl::string_view row, uint64_t snapshot,
                           bool is_indexed) {
  const bool is_stored = txn.Peek(keys::Version(row, snapshot)) != nullptr;
  if (is_stored != is_indexed && ChecksInvariants(txn))
    ThrowViolationAt(row, absl::StrCat("disagrees with the index of snapshot ", snapshot));
}

// After a version has dropped its reference. The live row has no back reference, as a rule.
void RequireLiveReference(const Transaction& txn, absl::string_view row,
                          const pb::ExtentRecord& released) {
  const std::string* stored = released.has_blob() ? txn.Peek(row) : nullptr;
  if (stored == nullptr) return;
  const auto live = ParseStored<pb::ExtentRecord>(row, *stored);
  if (FromProto(live.blob().id()) == FromProto(released.blob().id()))
    RequireCountedBlob(txn, row, live);
}

// `new_value` is null if the row is deleted.
void SaveVersion(Transaction& txn, absl::string_view row, const std::string* new_value) {
  const bool deletes = new_value == nullptr;
  const pb::SnapshotHead head = LoadSnapshotHead(txn, FileSystemOfRow(row));
  if (head.newest() == 0 || !IsBelowWatermark(InodeOfRow(row), head.watermark())) return;
  const Transaction::Exemption exemption(txn);
  // A later snapshot that is being deleted may have the version that the newest one reads.
  if (head.last_stored() > head.newest() && FindVersion(txn, row, head.newest() + 1)) return;
  std::string value;
  if (txn.Get(keys::Changed(head.newest(), row), &value)) {
    // A row that came and went between two snapshots leaves no trace.
    if (deletes && value.empty()) EraseVersion(txn, row, head.newest());
  } else if (txn.Get(row, &value)) {
    if (!deletes && IsBookkeeping(txn, row, value, *new_value)) return;
    AddVersion(txn, row, head.newest(), EncodeVersion(value));
  } else if (!deletes) {
    AddVersion(txn, row, head.newest(), EncodeVersion(std::nullopt));
  }
}

}  // namespace

bool IsVersioned(KeyTag tag) { return std::ranges::count(kVersionedTags, tag) > 0; }

void PutVersioned(Transaction& txn, std::string key, std::string value) {
  SaveVersion(txn, key, &value);
  txn.Put(std::move(key), std::move(value));
}

void DeleteVersioned(Transaction& txn, std::string key) {
  SaveVersion(txn, key, nullptr);
  txn.Delete(std::move(key));
}

void ReleaseVersion(Transaction& txn, absl::string_view row, uint64_t snapshot,
                    const pb::SnapshotRecord* previous, uint64_t now_ms) {
  const std::string key = keys::Version(row, snapshot);
  std::string stored;
  if (!txn.Get(key, &stored))
    ThrowViolationAt(row, absl::StrCat("lacks a version that snapshot ", snapshot, " lists"));
  EraseVersion(txn, row, snapshot);
  if (previous != nullptr && IsBelowWatermark(InodeOfRow(row), previous->watermark())) {
    std::string earlier;
    const bool has_own = txn.Get(keys::Changed(previous->number(), row), &earlier);
    RequireIndexedVersion(txn, row, previous->number(), has_own);
    if (!has_own) {
      AddVersion(txn, row, previous->number(), stored);
    } else if (earlier.empty() && !ExistsAfter(txn, row, snapshot)) {
      EraseVersion(txn, row, previous->number());  // only the deleted snapshot had the row
    }
  }
  if (const auto value = ExtentInRow(key, stored)) {
    const auto extent = ParseStored<pb::ExtentRecord>(key, *value);
    DropBlobReference(txn, key, extent, now_ms);
    RequireLiveReference(txn, row, extent);
    CountVersion(txn, FileSystemOfRow(row), snapshot, extent, -1);
  }
}

std::optional<pb::ExtentRecord> FindExtentRow(const Transaction& txn, absl::string_view key) {
  std::string stored;
  const auto value = txn.Get(key, &stored) ? ExtentInRow(key, stored) : std::nullopt;
  if (!value.has_value()) return std::nullopt;
  return ParseStored<pb::ExtentRecord>(key, *value);
}

void RepointExtentRow(Transaction& txn, const std::string& key, const pb::ExtentRecord& old,
                      const pb::ExtentRecord& fresh, uint64_t now_ms) {
  const bool is_version = TagOf(key) == KeyTag::kVersion;
  const std::string value = fresh.SerializeAsString();
  txn.Put(key, is_version ? EncodeVersion(value) : value);
  AddBlobReference(txn, key, fresh);
  DropBlobReference(txn, key, old, now_ms);
  if (!is_version || ClassOfExtent(old) == ClassOfExtent(fresh)) return;
  const uint64_t snapshot = ParseVersionKey(key).snapshot;
  CountVersion(txn, FileSystemOfRow(key), snapshot, fresh, 1);
  CountVersion(txn, FileSystemOfRow(key), snapshot, old, -1);
}

VersionId ParseVersionKey(absl::string_view key) {
  const size_t number_at = key.size() - kSnapshotNumberBytes;
  return {absl::StrCat(key.substr(0, sizeof(FileSystemId)),
                       key.substr(kKeyPrefixBytes, number_at - 1 - kKeyPrefixBytes)),
          DecodeU64(key.substr(number_at))};
}

VersionId ParseChangedKey(absl::string_view key) {
  KeyReader reader(key.substr(kKeyPrefixBytes));
  const uint64_t snapshot = reader.U64();
  return {absl::StrCat(key.substr(0, sizeof(FileSystemId)), reader.Rest()), snapshot};
}

// The first byte tells an empty value from none.
std::string EncodeVersion(std::optional<absl::string_view> value) {
  return value.has_value() ? absl::StrCat("\x01", *value) : "";
}

std::optional<absl::string_view> DecodeVersion(absl::string_view stored) {
  if (stored.empty()) return std::nullopt;
  return stored.substr(1);
}

std::optional<std::string> FindVersion(const Transaction& txn, absl::string_view row,
                                       uint64_t snapshot) {
  const auto it = txn.Scan(keys::Version(row, snapshot), keys::Version(row, UINT64_MAX));
  if (!it->Valid()) return std::nullopt;
  return std::string(it->Value());
}

bool MayHoldExtent(absl::string_view key) {
  if (key.size() <= kKeyPrefixBytes) return false;
  const auto versioned = static_cast<KeyTag>(key[kKeyPrefixBytes]);
  return (TagOf(key) == KeyTag::kVersion ? versioned : TagOf(key)) == KeyTag::kExtent;
}

std::optional<absl::string_view> ExtentInRow(absl::string_view key, absl::string_view value) {
  if (!MayHoldExtent(key)) return std::nullopt;
  return TagOf(key) == KeyTag::kVersion ? DecodeVersion(value) : value;
}

std::optional<pb::BlobExtent> BlobInRow(absl::string_view key, absl::string_view value) {
  const std::optional<absl::string_view> stored = ExtentInRow(key, value);
  pb::ExtentRecord extent;
  if (!stored || !ParseRecord(*stored, &extent) || !extent.has_blob()) return std::nullopt;
  return extent.blob();
}

pb::UsageRecord UsageOfVersion(const pb::ExtentRecord& extent) {
  const auto bytes = static_cast<int64_t>(extent.length());
  pb::UsageRecord usage;
  usage.set_snapshot_bytes(bytes);
  if (ClassOfExtent(extent) == StorageClass::kInfrequentAccess) usage.set_snapshot_ia_bytes(bytes);
  if (ClassOfExtent(extent) == StorageClass::kArchive) usage.set_snapshot_archive_bytes(bytes);
  return usage;
}

}  // namespace openefs::metadata
