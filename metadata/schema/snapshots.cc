#include "metadata/schema/snapshots.h"

#include <array>
#include <boost/endian/conversion.hpp>
#include <cstring>

#include "metadata/rules.h"
#include "metadata/schema/keys.h"

namespace openefs::metadata {

pb::SnapshotHead LoadSnapshotHead(const Transaction& txn, FileSystemId fs) {
  // keys::SnapshotHead(fs) without its allocation: most operations come here several times.
  std::array<char, kKeyPrefixBytes> bytes;
  const uint64_t big = boost::endian::native_to_big(fs);
  std::memcpy(bytes.data(), &big, sizeof(big));
  bytes.back() = static_cast<char>(KeyTag::kSnapshotHead);
  const absl::string_view key(bytes.data(), bytes.size());
  const std::string* stored = txn.Peek(key);
  return stored == nullptr ? pb::SnapshotHead() : ParseStored<pb::SnapshotHead>(key, *stored);
}

void StoreSnapshotHead(Transaction& txn, FileSystemId fs, const pb::SnapshotHead& head) {
  txn.PutRecord(keys::SnapshotHead(fs), head);
}

std::optional<pb::SnapshotRecord> FindSnapshot(const Transaction& txn, FileSystemId fs,
                                               uint64_t number) {
  pb::SnapshotRecord snapshot;
  if (!txn.GetRecord(keys::Snapshot(fs, number), &snapshot)) return std::nullopt;
  return snapshot;
}

void StoreSnapshot(Transaction& txn, FileSystemId fs, const pb::SnapshotRecord& snapshot) {
  txn.PutRecord(keys::Snapshot(fs, snapshot.number()), snapshot);
}

std::vector<pb::SnapshotRecord> LoadSnapshots(const Transaction& txn, FileSystemId fs) {
  std::vector<pb::SnapshotRecord> snapshots;
  const std::string prefix = keys::Prefix(fs, KeyTag::kSnapshot);
  for (const auto it = txn.Scan(prefix, PrefixEnd(prefix)); it->Valid(); it->Next())
    snapshots.push_back(ParseStored<pb::SnapshotRecord>(it->Key(), it->Value()));
  return snapshots;
}

void Summarize(const std::vector<pb::SnapshotRecord>& snapshots, pb::SnapshotHead* head) {
  head->set_last_stored(snapshots.empty() ? 0 : snapshots.back().number());
  head->clear_newest();
  head->clear_watermark();
  for (const pb::SnapshotRecord& snapshot : snapshots) {
    if (snapshot.state() == pb::SnapshotRecord::DELETING) continue;
    head->set_newest(snapshot.number());
    head->set_watermark(snapshot.watermark());
  }
}

bool IsInSnapshot(const Transaction& txn, FileSystemId fs, InodeId inode) {
  const pb::SnapshotHead head = LoadSnapshotHead(txn, fs);
  return head.newest() != 0 && IsBelowWatermark(inode, head.watermark());
}

bool IsPinned(const Transaction& txn, FileSystemId fs) {
  const pb::SnapshotHead head = LoadSnapshotHead(txn, fs);
  return head.pin() != 0 || head.transferring();
}

bool IsTieredReplica(const pb::SnapshotHead& head, uint32_t rules) {
  return rules >= kRulesTieredReplicas && head.read_only() && head.pin() != 0;
}

}  // namespace openefs::metadata
