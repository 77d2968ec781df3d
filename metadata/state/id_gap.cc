#include "metadata/state/id_gap.h"

#include <algorithm>
#include <string>
#include <vector>

#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/schema/snapshots.h"
#include "metadata/state/cluster_table.h"

namespace openefs::metadata {
namespace {

// Inode numbers skip a billion, which keeps them within 32 bits for old programs, and more for each
// second. So a second recovery from the same old state also skips the ids of the first.
constexpr uint64_t kLeastInodeGap = uint64_t{1} << 30;
constexpr uint64_t kInodeGapPerSecond = 4'096;
// A wrong clock must not exhaust the counters.
constexpr uint64_t kMaxLostSeconds = uint64_t{10} * 365 * 86'400;
// Max I/O file systems have only a million serial numbers.
constexpr uint64_t kShardedSerialGap = 4'096;

uint64_t AdvanceCounter(Transaction& txn, const std::string& key, uint64_t gap) {
  std::string stored;
  const uint64_t value = (txn.Get(key, &stored) ? DecodeU64(stored) : 0) + gap;
  txn.Put(key, EncodeU64(value));
  return value;
}

std::vector<std::string> KeysWithTag(const Transaction& txn, FileSystemId fs, KeyTag tag) {
  return KeysUnder(txn, keys::Prefix(fs, tag), SIZE_MAX);
}

std::vector<FileSystemId> FileSystemsWithRows(const Transaction& txn) {
  const std::string end(kKeyPrefixBytes, '\xff');
  std::vector<FileSystemId> found;
  for (auto row = txn.Scan("", end); row->Valid();) {
    found.push_back(KeyReader(row->Key()).U64());
    row = txn.Scan(EncodeU64(found.back()) + '\xff', end);
  }
  return found;
}

// Lets a running restore see that its last changes may be lost.
void CountRecovery(Transaction& txn, FileSystemId fs) {
  pb::SnapshotHead head = LoadSnapshotHead(txn, fs);
  if (head.restore_mark() == 0) return;
  head.set_recoveries(head.recoveries() + 1);
  StoreSnapshotHead(txn, fs, head);
}

// Roles ignore a map whose epoch they have passed, and groups refuse blobs of an old membership.
void AdvanceClusterVersions(Transaction& txn, uint64_t gap) {
  pb::ClusterMap head;
  if (!txn.GetRecord(keys::ClusterMap(), &head)) return;
  head.set_epoch(head.epoch() + gap);
  head.set_migration_steps(head.migration_steps() + gap);
  head.set_membership_floor(head.membership_floor() + gap);
  if (head.has_bucket()) head.mutable_bucket()->set_membership(head.bucket().membership() + gap);
  txn.PutRecord(keys::ClusterMap(), head);
  for (pb::PlacementGroup& group : AllPlacementGroups(txn)) {
    group.set_membership(group.membership() + gap);
    txn.PutRecord(keys::PlacementGroup(group.id()), group);
  }
  AdvanceCounter(txn, keys::ShardedSerial(), kShardedSerialGap);
  // Watchers find their revision forgotten, and read all records again.
  AdvanceCounter(txn, keys::RecordRevision(), gap);
  for (const std::string& key : KeysWithTag(txn, keys::kClusterWide, KeyTag::kRecordChange)) {
    txn.Delete(key);
  }
}

// Objects in the bucket that lost entries refer to now look like garbage. This stops their
// deletion.
void NoteRecovery(Transaction& txn, uint64_t applied_index) {
  pb::RulesRecord rules;
  if (!txn.GetRecord(keys::Rules(), &rules) || rules.version() < kRulesBucket) return;
  rules.set_recovered_index(applied_index);
  txn.PutRecord(keys::Rules(), rules);
}

}  // namespace

uint64_t SkipLostIds(Transaction& txn, uint64_t lost_seconds) {
  const uint64_t inodes =
      kLeastInodeGap + kInodeGapPerSecond * std::min(lost_seconds, kMaxLostSeconds);
  const uint64_t operations = inodes * 16;
  const uint64_t clients = inodes / 64;
  const uint64_t cluster_changes = inodes / 1'024;
  for (const FileSystemId fs : FileSystemsWithRows(txn)) {
    for (const std::string& key : KeysWithTag(txn, fs, KeyTag::kInodeCounter)) {
      AdvanceCounter(txn, key, inodes);
    }
    CountRecovery(txn, fs);
  }
  // Where these two are missing, they will begin at a random number.
  if (txn.Contains(keys::ClientCounter())) AdvanceCounter(txn, keys::ClientCounter(), clients);
  if (txn.Contains(keys::StateCounter())) AdvanceCounter(txn, keys::StateCounter(), operations);
  AdvanceClusterVersions(txn, cluster_changes);
  const uint64_t applied_index = AdvanceCounter(txn, keys::AppliedIndex(), operations);
  NoteRecovery(txn, applied_index);
  return applied_index;
}

}  // namespace openefs::metadata
