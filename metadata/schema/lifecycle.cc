#include "metadata/schema/lifecycle.h"

#include <algorithm>
#include "common/cold_bucket.h"
#include "common/metering/storage.h"
#include "common/shards.h"
#include "metadata/rules.h"
#include "metadata/schema/keys.h"

namespace openefs::metadata {
namespace {

constexpr uint64_t kMinutesPerHour = 60;
constexpr uint64_t kMinutesPerDay = 24 * kMinutesPerHour;

StorageClass ClassOf(const pb::InodeRecord& record) {
  return static_cast<StorageClass>(record.storage_class());
}

bool HasColdData(const pb::InodeRecord& record) {
  return record.ia_bytes() + record.archive_bytes() > 0;
}

std::optional<IdleQueue> QueueOf(const pb::InodeRecord& record) {
  if (!record.indexed() || record.moving() || record.data_bytes() == 0) return std::nullopt;
  if (!IsSettled(record) && !record.awaits_relocation()) return kMixedFiles;
  if (ClassOf(record) == StorageClass::kArchive) return std::nullopt;
  return ClassOf(record) == StorageClass::kStandard ? kStandardFiles : kInfrequentFiles;
}

// The first minute that is less than `days` ago. 0 days are never over.
uint64_t MinuteBefore(uint32_t days, uint64_t now_ms) {
  const uint64_t next = now_ms / kMsPerMinute + 1;
  return days == 0 ? 0 : next - std::min(next, days * kMinutesPerDay);
}

// The stamp lies ahead and covers all uses until then. So they need not be noted, and no file moves
// early.
void StampUse(const FileData& data, uint64_t minutes_ahead) {
  const uint64_t now = data.now_ms / kMsPerMinute;
  if (now >= data.record.idle_since_minute())
    data.record.set_idle_since_minute(now + minutes_ahead);
}

// The new generation refuses the blobs that are on their way to the class before.
void SetClass(const FileData& data, StorageClass storage_class) {
  pb::InodeRecord& record = data.record;
  record.set_storage_class(static_cast<uint32_t>(storage_class));
  record.set_data_generation(record.data_generation() + 1);
  record.set_moving(!IsSettled(record));
  record.clear_awaits_relocation();
  record.set_returning(data.rules >= kRulesReturningFiles && IsOnItsWayBack(record));
  if (record.moving()) data.txn.PutRecord(keys::Merge(data.fs, data.inode), pb::MergeRecord());
}

bool MovedEarlyWithin(const pb::InodeRecord& record, uint64_t minutes, uint64_t now_ms) {
  return record.moved_early_minute() != 0 &&
         now_ms / kMsPerMinute < record.moved_early_minute() + minutes;
}

// A file that is larger than Standard must move while it is written. The limit ends the move of one
// that never stops growing.
bool OutlastsUse(const pb::InodeRecord& record, uint64_t now_ms) {
  constexpr uint64_t kMinutes = 10;
  return record.moving() && MovedEarlyWithin(record, kMinutes, now_ms);
}

// Of a file in a colder class. It has no data there if its move has not begun, or if all of it was
// overwritten. One that had to make room would only have to do so again.
bool UseBringsBack(const Transaction& txn, FileSystemId fs, const pb::InodeRecord& record,
                   uint64_t now_ms) {
  if (OutlastsUse(record, now_ms)) return false;
  return !HasColdData(record) || (LifecycleOf(txn, fs).policy().back_after_access() &&
                                  !MovedEarlyWithin(record, kMinutesPerDay, now_ms));
}

}  // namespace

pb::UsageRecord UsageOfInode(const pb::InodeRecord& record) {
  pb::UsageRecord usage =
      metering::UsageOfObject(record.space_used(), record.ia_bytes(), record.archive_bytes());
  usage.set_moving_files(record.moving() ? 1 : 0);
  usage.set_returning_files(record.moving() && record.returning() ? 1 : 0);
  return usage;
}

std::string IdleKeyOf(FileSystemId fs, InodeId inode, const pb::InodeRecord& record) {
  const std::optional<IdleQueue> queue = QueueOf(record);
  return queue ? keys::IdleFile(fs, *queue, record.idle_since_minute(), inode) : "";
}

bool IsSettled(const pb::InodeRecord& record) {
  if (ClassOf(record) == StorageClass::kStandard) return !HasColdData(record);
  const bool archived = ClassOf(record) == StorageClass::kArchive;
  return record.data_bytes() == (archived ? record.archive_bytes() : record.ia_bytes());
}

bool IsOnItsWayBack(const pb::InodeRecord& record) {
  return record.moving() && ClassOf(record) == StorageClass::kStandard;
}

uint64_t StandardBytesOf(const pb::InodeRecord& record) {
  return record.data_bytes() -
         std::min(record.data_bytes(), record.ia_bytes() + record.archive_bytes());
}

bool MayMoveEarly(const pb::InodeRecord& record) {
  return record.indexed() && StandardBytesOf(record) >= kLeastObjectBytes &&
         (IsOnItsWayBack(record) || (!record.moving() && !record.awaits_relocation()));
}

pb::LifecycleRecord LifecycleOf(const Transaction& txn, FileSystemId fs) {
  pb::LifecycleRecord lifecycle;
  if (!txn.GetRecord(keys::Lifecycle(fs), &lifecycle))
    lifecycle.set_next_inode(MakeInodeId(ShardNumber(fs), 0));
  return lifecycle;
}

pb::LifecyclePolicy WithoutClosed(pb::LifecyclePolicy policy, const pb::ClosedClasses& closed) {
  if (closed.ia()) policy.clear_ia_after_days();
  if (closed.archive()) policy.clear_archive_after_days();
  return policy;
}

bool MovesFiles(const pb::LifecyclePolicy& policy) {
  return policy.ia_after_days() != 0 || policy.archive_after_days() != 0;
}

uint64_t UnindexedInodes(const Transaction& txn, FileSystemId fs,
                         const pb::LifecycleRecord& lifecycle) {
  std::string next;
  if (!MovesFiles(lifecycle.policy()) || !txn.Get(keys::InodeCounter(fs, ShardNumber(fs)), &next))
    return 0;
  return MakeInodeId(ShardNumber(fs), DecodeU64(next)) - lifecycle.next_inode();
}

uint64_t DueBefore(const pb::LifecyclePolicy& policy, IdleQueue queue, uint64_t now_ms) {
  // As in EFS, what is written to a file in a colder class follows it after 24 hours.
  if (queue == kMixedFiles) return MinuteBefore(MovesFiles(policy) ? 1 : 0, now_ms);
  const uint64_t archive = MinuteBefore(policy.archive_after_days(), now_ms);
  if (queue == kInfrequentFiles) return archive;
  return std::max(archive, MinuteBefore(policy.ia_after_days(), now_ms));
}

pb::Backlog BacklogOf(const Transaction& txn, FileSystemId fs, uint64_t now_ms) {
  const pb::LifecycleRecord lifecycle = LifecycleOf(txn, fs);
  pb::Backlog backlog;
  backlog.set_unindexed_inodes(UnindexedInodes(txn, fs, lifecycle));
  for (const IdleQueue queue : {kMixedFiles, kStandardFiles, kInfrequentFiles}) {
    const uint64_t before = DueBefore(lifecycle.policy(), queue, now_ms);
    if (before == 0) continue;
    const auto first =
        txn.Scan(keys::IdleFile(fs, queue, 0, 0), keys::IdleFile(fs, queue, before, 0));
    if (!first->Valid()) continue;
    KeyReader key(first->Key());
    key.SkipPrefix();
    (void)key.U8();  // the queue
    backlog.set_overdue_minutes(std::max(backlog.overdue_minutes(), before - key.U64()));
  }
  return backlog;
}

bool ReadIsNews(const Transaction& txn, FileSystemId fs, const pb::InodeRecord& record,
                uint64_t now_ms) {
  if (ClassOf(record) != StorageClass::kStandard) return UseBringsBack(txn, fs, record, now_ms);
  return record.data_bytes() > 0 && now_ms / kMsPerMinute >= record.idle_since_minute();
}

bool NoteDataRead(const FileData& data) {
  if (!ReadIsNews(data.txn, data.fs, data.record, data.now_ms)) return false;
  if (ClassOf(data.record) != StorageClass::kStandard) SetClass(data, StorageClass::kStandard);
  const bool has_policy = MovesFiles(LifecycleOf(data.txn, data.fs).policy());
  StampUse(data, has_policy ? kMinutesPerHour : kMinutesPerDay);
  return true;
}

void NoteDataChanged(const FileData& data) {
  StampUse(data, kMinutesPerHour);
  if (ClassOf(data.record) == StorageClass::kStandard) return;
  if (UseBringsBack(data.txn, data.fs, data.record, data.now_ms))
    return SetClass(data, StorageClass::kStandard);
  data.record.set_moving(OutlastsUse(data.record, data.now_ms));
  data.record.clear_awaits_relocation();
}

void NoteDataPurged(const FileData& data) {
  if (data.rules < kRulesPurgedColdData || ClassOf(data.record) == StorageClass::kStandard) return;
  if (!HasColdData(data.record)) SetClass(data, StorageClass::kStandard);
}

std::optional<StorageClass> DueClass(const pb::InodeRecord& record,
                                     const pb::LifecyclePolicy& policy, uint64_t now_ms) {
  const std::optional<IdleQueue> queue = QueueOf(record);
  const uint64_t since = record.idle_since_minute();
  if (!queue || since >= DueBefore(policy, *queue, now_ms)) return std::nullopt;
  if (since < MinuteBefore(policy.archive_after_days(), now_ms)) return StorageClass::kArchive;
  return *queue == kMixedFiles ? ClassOf(record) : StorageClass::kInfrequentAccess;
}

bool MoveIfDue(const FileData& data, const pb::LifecyclePolicy& policy) {
  const std::optional<StorageClass> due = DueClass(data.record, policy, data.now_ms);
  if (due.has_value()) SetClass(data, *due);
  return due.has_value();
}

bool MoveEarly(const FileData& data) {
  if (!MayMoveEarly(data.record)) return false;
  data.record.set_moved_early_minute(data.now_ms / kMsPerMinute);
  const bool is_archived = data.record.archive_bytes() > 0;
  SetClass(data, is_archived ? StorageClass::kArchive : StorageClass::kInfrequentAccess);
  return true;
}

}  // namespace openefs::metadata
