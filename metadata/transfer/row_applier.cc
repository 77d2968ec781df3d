#include "metadata/transfer/row_applier.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/limits.h"
#include "common/return_if_error.h"
#include "common/shards.h"
#include "metadata/rules.h"
#include "metadata/schema/blobs.h"
#include "metadata/schema/invariants.h"
#include "metadata/schema/lifecycle.h"
#include "metadata/schema/merges.h"
#include "metadata/schema/packing.h"
#include "metadata/schema/quotas.h"
#include "metadata/schema/snapshots.h"
#include "metadata/schema/versions.h"
#include "metadata/state/delegations.h"
#include "metadata/state/orphans.h"
#include "metadata/transfer/transfer_state.h"

namespace openefs::metadata {
namespace {

uint64_t EndOfExtentRow(absl::string_view key) {
  return DecodeU64(key.substr(kKeyPrefixBytes + sizeof(InodeId)));
}

template <typename Counts>
void AddExtentBytes(const pb::ExtentRecord& extent, int64_t sign, Counts* counts) {
  const uint64_t bytes = extent.length() * static_cast<uint64_t>(sign);
  const StorageClass in = ClassOfExtent(extent);
  counts->set_data_bytes(counts->data_bytes() + bytes);
  if (in == StorageClass::kInfrequentAccess) counts->set_ia_bytes(counts->ia_bytes() + bytes);
  if (in == StorageClass::kArchive) counts->set_archive_bytes(counts->archive_bytes() + bytes);
}

template <typename Counts>
void CopyExtentBytes(const Counts& from, pb::InodeRecord* to) {
  to->set_data_bytes(from.data_bytes());
  to->set_ia_bytes(from.ia_bytes());
  to->set_archive_bytes(from.archive_bytes());
}

void RaiseDataGeneration(uint64_t generation, pb::InodeRecord* record) {
  record->set_data_generation(std::max(record->data_generation(), generation));
}

// The local fields that stay while the inode stands for the same file.
void KeepFileHistory(const pb::InodeRecord& from, pb::InodeRecord* to) {
  to->set_revoked_ms(from.revoked_ms());
  to->set_storage_class(from.storage_class());
  to->set_idle_since_minute(from.idle_since_minute());
  to->set_moving(from.moving());
  to->set_returning(from.returning());
  to->set_moved_early_minute(from.moved_early_minute());
}

// A file that gets cold data back belongs to that class again.
void AdoptColdestClass(pb::InodeRecord* record) {
  if (record->ia_bytes() + record->archive_bytes() == 0) return;
  const auto coldest = static_cast<uint32_t>(
      record->archive_bytes() > 0 ? StorageClass::kArchive : StorageClass::kInfrequentAccess);
  record->set_storage_class(std::max(record->storage_class(), coldest));
  record->set_moving(false);
}

// Clients read the pin, and an abort returns to it, so it must keep every row that is overwritten.
// Only a file system that is being deleted has none.
void RequireIntactPin(const Transaction& txn, FileSystemId fs, const pb::TransferState& state) {
  const pb::SnapshotHead head = LoadSnapshotHead(txn, fs);
  if (head.pin() == 0 || state.number() == kFinalTransfer) return;
  const std::string key = keys::Snapshot(fs, head.pin());
  const std::string* stored = txn.Peek(key);
  const bool is_kept = stored != nullptr && ParseStored<pb::SnapshotRecord>(key, *stored).state() !=
                                                pb::SnapshotRecord::DELETING;
  if (!is_kept || head.pin() != state.setup().pin() || head.newest() < head.pin())
    ThrowViolation(fs, "no snapshot keeps the rows that a transfer would overwrite");
}

// What the root is in the empty state.
pb::InodeRecord EmptiedRoot(const pb::InodeRecord& root) {
  pb::InodeRecord empty;
  empty.set_type(pb::DIRECTORY);
  empty.set_mode(root.mode());
  empty.set_nlink(2);
  empty.set_parent(kRootInode);
  return empty;
}

}  // namespace

RowApplier::RowApplier(OperationContext& context, FileSystemId fs, pb::TransferState* state)
    : context_(context),
      txn_(context.txn),
      fs_(fs),
      state_(*state),
      is_streamed_(state->phase() == pb::TransferState::RECEIVING),
      indexed_below_(LifecycleOf(txn_, fs).next_inode()),
      checksum_(fs, is_streamed_ ? state->setup().checksum_key() : "", state->checksum()) {
  if (context.environment.rules >= kRulesCheckedInvariants) RequireIntactPin(txn_, fs, *state);
}

absl::Status RowApplier::Apply(const std::string& key, const std::string* value) {
  const std::optional<ChangeKey> parsed = ParseChangeKey(key);
  if (!parsed.has_value()) return InvalidChange(key, "a malformed key");
  const Row row{*parsed, EncodeU64(fs_) + key, value};
  switch (row.key.tag) {
    case ChangeTag::kInode:
      OPENEFS_RETURN_IF_ERROR(ApplyInode(row));
      break;
    case ChangeTag::kDirentByName:
    case ChangeTag::kDirentByCookie:
      OPENEFS_RETURN_IF_ERROR(ApplyEntry(row));
      break;
    case ChangeTag::kExtent:
      OPENEFS_RETURN_IF_ERROR(ApplyExtent(row));
      break;
    case ChangeTag::kXattr:
      ApplyXattr(row);
      break;
    case ChangeTag::kQuota:
      using Value = std::optional<absl::string_view>;
      if (!ApplyQuotaRow(txn_, row.stored_key, value != nullptr ? Value(*value) : std::nullopt))
        return Refuse(row, "a malformed quota");
  }
  state_.set_cursor(key);
  state_.set_checksum(checksum_.sum());
  return absl::OkStatus();
}

absl::Status RowApplier::Refuse(const Row& row, const char* fault) {
  return InvalidChange(row.stored_key.substr(sizeof(FileSystemId)), fault);
}

void RowApplier::RaiseInodeCounter(InodeId id) {
  if (IsPart(id)) return;
  std::string key = keys::InodeCounter(fs_, ShardNumber(fs_));
  const uint64_t next = MakeInodeId(0, id) + 1;
  std::string stored;
  if (!txn_.Get(key, &stored) || DecodeU64(stored) < next)
    txn_.Put(std::move(key), EncodeU64(next));
}

// ---- inodes

absl::Status RowApplier::ApplyInode(const Row& row) {
  Inode inode;
  inode.fs = fs_;
  inode.id = row.key.inode;
  if (FindInode(txn_, fs_, inode.id, &inode)) {
    checksum_.CountInode(inode.id, inode.record, -1);
  } else if (row.value == nullptr) {
    return absl::OkStatus();
  } else if (!RecountExtents(&inode)) {
    return absl::UnavailableError("the extents of a file are being counted");
  }
  if (row.value != nullptr) {
    ReplaceInode(ParseStored<pb::InodeRecord>(row.stored_key, *row.value), &inode);
  } else if (inode.id == kRootInode) {
    ReplaceInode(EmptiedRoot(inode.record), &inode);
  } else {
    RemoveInode(&inode);
  }
  return absl::OkStatus();
}

// An inode that returns takes over the extents that its purge has left. False: not done yet.
bool RowApplier::RecountExtents(Inode* inode) {
  const std::string purge = keys::Purge(fs_, inode->id);
  if (!txn_.Contains(purge)) return true;
  pb::TransferState::Recount& count = *state_.mutable_recount();
  if (count.inode() != inode->id) count.Clear();
  count.set_inode(inode->id);
  size_t budget = kMaxExtentsPerEntry;
  for (const auto it = txn_.Scan(keys::Extent(fs_, inode->id, count.offset() + 1),
                                 keys::Extents(fs_, inode->id + 1));
       it->Valid(); it->Next()) {
    if (budget-- == 0) return false;
    const auto extent = ParseStored<pb::ExtentRecord>(it->Key(), it->Value());
    AddExtentBytes(extent, 1, &count);
    count.set_generation(std::max(count.generation(), extent.generation()));
    count.set_offset(EndOfExtentRow(it->Key()));
  }
  CopyExtentBytes(count, &inode->record);
  inode->record.set_data_generation(count.generation());
  state_.clear_recount();
  txn_.Delete(purge);
  return true;
}

// Its other rows have changes of their own.
void RowApplier::RemoveInode(Inode* inode) {
  EndDelegationsOfFile(context_, inode);  // only a file system that is deleted still has any
  if (inode->record.nlink() == 0) ForgetOrphan(txn_, *inode);
  if (inode->IsRegular()) ForgetMerge(DataOf(context_, inode));
  if (inode->record.data_bytes() > 0) {
    txn_.PutRecord(keys::Purge(fs_, inode->id), pb::PurgeRecord());
  } else if (!inode->record.cuts().empty()) {
    txn_.Delete(keys::Purge(fs_, inode->id));
  }
  EraseInode(txn_, inode);
}

void RowApplier::ReplaceInode(pb::InodeRecord record, Inode* inode) {
  const InodeId id = inode->id;
  const pb::InodeRecord& old = inode->record;  // without a type if there was none
  RestoreMask(&record);
  if (WholeDirectory(id) == kRootInode) record.set_generation(state_.setup().root_generation());
  checksum_.CountInode(id, record, 1);
  checksum_.CountData(id, static_cast<int64_t>(old.data_bytes() - record.data_bytes()));
  CopyExtentBytes(old, &record);

  const bool is_same_file = old.type() == record.type() && old.generation() == record.generation();
  if (is_same_file) KeepFileHistory(old, &record);
  if (!is_same_file && inode->IsRegular()) ForgetMerge(DataOf(context_, inode));
  record.set_incarnation(is_same_file ? old.incarnation() : IncarnationOf(id, record));
  record.set_indexed(record.type() == pb::REGULAR && id < indexed_below_);
  record.set_change(old.change());
  record.set_data_generation(old.data_generation());
  if (record.type() == pb::DIRECTORY)
    record.set_next_cookie(std::max(record.next_cookie(), old.next_cookie()));

  const bool was_orphan = old.type() != pb::FILE_TYPE_NONE && old.nlink() == 0;
  const bool stays_orphan = was_orphan && is_same_file && record.nlink() == 0;
  if (was_orphan && !stays_orphan) ForgetOrphan(txn_, *inode);
  if (stays_orphan && old.has_remover()) {
    *record.mutable_remover() = old.remover();
    record.set_kept(old.kept());
  }
  if (record.nlink() == 0 && !stays_orphan) AdoptOrphan(txn_, *inode);
  if (!old.cuts().empty()) txn_.Delete(keys::Purge(fs_, id));

  inode->record = std::move(record);
  if (!is_same_file && inode->IsRegular()) {
    NoteDataChanged(DataOf(context_, inode));
    AdoptColdestClass(&inode->record);
  }
  RaiseInodeCounter(id);
  StoreChanged(inode);
}

// Linux marks a directory that it removes as dead, and finds that inode again by its handle for as
// long as a process holds it. So a directory that returns needs another handle. One that is in the
// pinned snapshot has never left the clients' view, and keeps its handle.
uint32_t RowApplier::IncarnationOf(InodeId id, const pb::InodeRecord& record) {
  constexpr uint32_t kMaxIncarnation = (1 << 24) - 1;
  if (context_.environment.rules < kRulesIncarnations || record.type() != pb::DIRECTORY ||
      id == kRootInode || IsPart(id))
    return 0;
  const std::unique_ptr<const View> pin = OpenView(txn_, fs_, state_.setup().pin());
  pb::InodeRecord seen;
  if (pin != nullptr && pin->rows().GetRecord(keys::Inode(fs_, id), &seen) &&
      seen.generation() == record.generation())
    return seen.incarnation();
  return 1 + static_cast<uint32_t>(context_.environment.NextRandom() % kMaxIncarnation);
}

// An inode that returns has lost its counters, so both continue from the time. No cache of a client
// then matches `change` by accident, and no merge that was listed earlier `data_generation`.
void RowApplier::StoreChanged(Inode* inode) {
  pb::InodeRecord& record = inode->record;
  const auto now_us = static_cast<uint64_t>(context_.environment.wall_time_ns / 1'000);
  record.set_change(std::max(record.change() + 1, now_us));
  record.set_data_generation(std::max(record.data_generation() + 1, now_us));
  if (!record.cuts().empty()) {
    RaiseDataGeneration(record.cuts().rbegin()->generation(), &record);
    txn_.PutRecord(keys::Purge(fs_, inode->id), pb::PurgeRecord());
  }
  StoreInode(txn_, inode);
}

// ---- names and extended attributes

absl::Status RowApplier::ApplyEntry(const Row& row) {
  pb::DirentRecord entry;
  if (txn_.GetRecord(row.stored_key, &entry)) checksum_.CountEntry(row.key, entry, -1);
  if (row.value == nullptr) {
    DeleteVersioned(txn_, row.stored_key);
    return absl::OkStatus();
  }
  if (is_streamed_ && row.key.tag == ChangeTag::kDirentByCookie) {
    pb::InodeRecord directory;
    (void)txn_.GetRecord(keys::Inode(fs_, row.key.inode), &directory);  // none: it has no cookies
    if (row.key.number >= directory.next_cookie())
      return Refuse(row, "no directory has handed out this cookie");
  }
  checksum_.CountEntry(row.key, ParseStored<pb::DirentRecord>(row.stored_key, *row.value), 1);
  PutVersioned(txn_, row.stored_key, *row.value);
  return absl::OkStatus();
}

void RowApplier::ApplyXattr(const Row& row) {
  std::string old;
  if (txn_.Get(row.stored_key, &old)) checksum_.CountXattr(row.key, old.size(), -1);
  if (row.value == nullptr) return DeleteVersioned(txn_, row.stored_key);
  checksum_.CountXattr(row.key, row.value->size(), 1);
  PutVersioned(txn_, row.stored_key, *row.value);
}

// ---- extents

absl::Status RowApplier::ApplyExtent(const Row& row) {
  const InodeId id = row.key.inode;
  Inode found;
  Inode* const inode = FindInode(txn_, fs_, id, &found) ? &found : nullptr;
  if (row.value == nullptr) {
    SetExtent(row.stored_key, nullptr, inode);
  } else {
    OPENEFS_RETURN_IF_ERROR(PutExtent(row, inode));
  }
  if (inode != nullptr) {
    StoreChanged(inode);
  } else if (row.value != nullptr) {
    RaiseInodeCounter(id);
    txn_.PutRecord(keys::Purge(fs_, id), pb::PurgeRecord());
  } else if (!txn_.Scan(row.stored_key, keys::Extents(fs_, id + 1))->Valid() &&
             !txn_.Scan(keys::Extents(fs_, id), row.stored_key)->Valid()) {
    // In this order the rows that were just deleted are passed only once.
    txn_.Delete(keys::Purge(fs_, id));
  }
  return absl::OkStatus();
}

absl::Status RowApplier::PutExtent(const Row& row, Inode* inode) {
  const auto extent = ParseStored<pb::ExtentRecord>(row.stored_key, *row.value);
  const uint64_t end = row.key.number;
  const uint64_t begin = end - extent.length();
  if (is_streamed_ && inode != nullptr) {
    const bool fits = end <= inode->record.size() || ExtentIsDead(inode->record, begin, extent);
    if (!inode->IsRegular() || !fits) return Refuse(row, "an extent outside its file");
  }
  // Extents that end earlier are final. One that ends later has its own change still to come.
  if (inode == nullptr || inode->record.data_bytes() > 0) {
    auto it = txn_.Scan(keys::Extent(fs_, row.key.inode, begin + 1),
                        keys::Extent(fs_, row.key.inode, end + kMaxIoBytes));
    if (it->Valid() && it->Key() != row.stored_key) {
      const std::string other(it->Key());
      const uint64_t other_length = ParseStored<pb::ExtentRecord>(other, it->Value()).length();
      it.reset();
      if (other < row.stored_key) return Refuse(row, "extents overlap");
      if (EndOfExtentRow(other) - other_length < end) SetExtent(other, nullptr, inode);
    }
  }
  SetExtent(row.stored_key, &extent, inode);
  if (inode == nullptr) return absl::OkStatus();
  const FileData data = DataOf(context_, inode);
  RaiseDataGeneration(extent.generation(), &inode->record);
  QueueForPacking(data, end, extent);
  if (begin > 0) NoteWrite(data, extent.length());
  ClassOfExtent(extent) == StorageClass::kStandard ? NoteDataChanged(data)
                                                   : AdoptColdestClass(&inode->record);
  return absl::OkStatus();
}

void RowApplier::SetExtent(const std::string& key, const pb::ExtentRecord* extent, Inode* inode) {
  pb::ExtentRecord old;
  const bool existed = txn_.GetRecord(key, &old);
  if (extent != nullptr) {
    if (!is_streamed_) RequireCountedBlob(txn_, key, *extent);
    PutVersioned(txn_, key, extent->SerializeAsString());
    AddBlobReference(txn_, key, *extent);
    CountExtent(*extent, 1, inode);
  } else if (existed) {
    DeleteVersioned(txn_, key);
  }
  DropBlobReference(txn_, key, old, context_.environment.WallMs());
  if (existed) CountExtent(old, -1, inode);
}

void RowApplier::CountExtent(const pb::ExtentRecord& extent, int64_t sign, Inode* inode) {
  if (inode == nullptr) return;
  AddExtentBytes(extent, sign, &inode->record);
  checksum_.CountData(inode->id, sign * static_cast<int64_t>(extent.length()));
}

}  // namespace openefs::metadata
