#include "metadata/migration/moved_rows.h"

#include <string>

#include "absl/strings/match.h"
#include "metadata/fsck/row_form.h"
#include "metadata/migration/changed_rows.h"
#include "metadata/schema/blobs.h"
#include "metadata/schema/keys.h"
#include "metadata/schema/versions.h"
#include "metadata/state/client_table.h"
#include "metadata/state/delegation_table.h"
#include "metadata/state/residence.h"
#include "metadata/state/state_table.h"

namespace openefs::metadata {
namespace {

// Groups count state ids from random places among 2^62. No group gives out so many (17 years of
// 32,000 a second), and one pair of groups in 260,000 begins that close together.
constexpr uint64_t kStateIdsAhead = uint64_t{1} << 44;

KeyReader IdsOf(absl::string_view key) {
  KeyReader reader(key);
  reader.SkipPrefix();
  return reader;
}

bool IsRowOfClients(FileSystemId fs, absl::string_view key) {
  switch (TagOf(key)) {
    case KeyTag::kStateByFile:
    case KeyTag::kDelegationByFile:
      return KeyReader(key).U64() == fs;
    case KeyTag::kClient:
    case KeyTag::kSession:
    case KeyTag::kSessionByClient:
    case KeyTag::kSlot:
    case KeyTag::kState:
    case KeyTag::kStateByClient:
    case KeyTag::kStateByOwner:
    case KeyTag::kClientUsage:
    case KeyTag::kLockStateByOpen:
    case KeyTag::kStateOwner:
    case KeyTag::kStateOfOwner:
    case KeyTag::kClosedState:
    case KeyTag::kReplay:
    case KeyTag::kDelegation:
    case KeyTag::kDelegationByClient:
    case KeyTag::kClientDelegations:
    case KeyTag::kRecall:
      return true;
    default:
      return false;
  }
}

bool IsFreeStateId(const Transaction& txn, const std::string& key) {
  std::string next;
  const bool counts = txn.Get(keys::StateCounter(), &next);
  return counts && IdsOf(key).U64() - DecodeU64(next) >= kStateIdsAhead && !txn.Contains(key);
}

// The extents come first. A blob that this group does not know yet is sent with its next extent.
pb::FsError TakeRepair(Transaction& txn, FileSystemId fs, const MovedRow& row) {
  if (FileSystemOfRow(txn, row.key()) != fs) return pb::FS_OK;
  const BlobId id = IdsOf(row.key()).Blob();
  pb::RepairRecord repair;
  if (!ParseRecord(row.value(), &repair)) return pb::FS_INVAL;
  FinishRepair(txn, id, ~repair.missing_mask());
  QueueRepair(txn, id, repair.missing_mask());
  return pb::FS_OK;
}

// The new reference comes before the old one goes, so that a blob of both keeps its repairs.
pb::FsError TakeExtent(OperationContext& context, const MovedRow& row) {
  const std::optional<pb::BlobExtent> blob = BlobInRow(row.key(), row.value());
  if (blob && !AdoptBlobReference(context.txn, row.key(), *blob)) return pb::FS_EXIST;
  DropMovedRow(context, row.key());
  return pb::FS_OK;
}

// Of a row of kOrphan that has a time.
std::string KeptOrphanOf(absl::string_view key, absl::string_view until_ms) {
  return keys::KeptOrphan(DecodeU64(until_ms), KeyReader(key).U64(), IdsOf(key).U64());
}

void TakeOrphan(OperationContext& context, const MovedRow& row) {
  DropMovedRow(context, row.key());
  if (!row.value().empty()) context.txn.Put(KeptOrphanOf(row.key(), row.value()), "");
}

pb::FsError TakeClient(OperationContext& context, FileSystemId fs, const MovedRow& row) {
  pb::ClientRecord client;
  const bool fits = ParseRecord(row.value(), &client) && client.fs_id() == fs &&
                    keys::Client(client.client_id()) == row.key();
  return fits ? AdoptClient(context, client) : pb::FS_INVAL;
}

pb::FsError TakeDelegationCounts(Transaction& txn, const MovedRow& row) {
  pb::ClientDelegationsRecord counts;
  if (!ParseRecord(row.value(), &counts) || txn.Contains(row.key())) return pb::FS_INVAL;
  AddToHeldDelegations(txn, counts.held());
  return pb::FS_OK;
}

bool IsEarlyState(absl::string_view key) {
  return key.size() == keys::State(0).size() &&
         absl::StartsWith(key, keys::Prefix(keys::kClusterWide, KeyTag::kState));
}

// It may have come before, and changed or ended since.
pb::FsError TakeState(OperationContext& context, FileSystemId fs, const MovedRow& row) {
  DropMovedState(context, fs, row.key());
  if (row.removed()) return pb::FS_OK;
  HeldState state{.id = IdsOf(row.key()).U64(), .record = {}};
  if (!ParseRecord(row.value(), &state.record)) return pb::FS_INVAL;
  if (state.record.file().fs_id() != fs) return pb::FS_INVAL;
  if (!IsFreeStateId(context.txn, row.key())) return pb::FS_EXIST;
  AdoptState(context.txn, state);
  NoteChangedRow(context.txn, fs, row.key());
  return pb::FS_OK;
}

pb::FsError Derive(OperationContext& context, FileSystemId fs, const MovedRow& row) {
  switch (TagOf(row.key())) {
    case KeyTag::kExtent:
    case KeyTag::kVersion:
      return TakeExtent(context, row);
    case KeyTag::kOrphan:
      TakeOrphan(context, row);
      return pb::FS_OK;
    case KeyTag::kClient:
      return TakeClient(context, fs, row);
    case KeyTag::kClientDelegations:
      return TakeDelegationCounts(context.txn, row);
    case KeyTag::kState:
    case KeyTag::kDelegation:
      return IsFreeStateId(context.txn, row.key()) ? pb::FS_OK : pb::FS_EXIST;
    default:
      return pb::FS_OK;
  }
}

}  // namespace

pb::FsError TakeMovedRow(OperationContext& context, FileSystemId fs, const MovedRow& row) {
  const std::string& key = row.key();
  if (key.size() < kKeyPrefixBytes) return pb::FS_INVAL;
  if (!row.removed() && !FaultOfRow(key, row.value()).empty()) return pb::FS_INVAL;
  if (TagOf(key) == KeyTag::kRepairQueue && KeyReader(key).U64() == keys::kClusterWide) {
    return TakeRepair(context.txn, fs, row);
  }
  if (IsEarlyState(key)) return TakeState(context, fs, row);
  const bool is_of_files = FileSystemOfRow(context.txn, key) == fs;
  if (!is_of_files && (row.removed() || !IsRowOfClients(fs, key))) return pb::FS_INVAL;
  if (row.removed()) {
    DropMovedRow(context, key);
    return pb::FS_OK;
  }
  if (const pb::FsError error = Derive(context, fs, row); error != pb::FS_OK) return error;
  context.txn.Put(key, row.value());
  return pb::FS_OK;
}

void DropMovedState(OperationContext& context, FileSystemId fs, const std::string& key) {
  if (!IsEarlyState(key)) return;
  HeldState state{.id = IdsOf(key).U64(), .record = {}};
  if (context.txn.GetRecord(key, &state.record) && state.record.file().fs_id() == fs) {
    ForgetState(context.txn, state);
  }
}

void DropMovedRow(OperationContext& context, const std::string& key) {
  Transaction& txn = context.txn;
  switch (TagOf(key)) {
    case KeyTag::kRepairQueue:
      return;  // it goes with the blob's last extent
    case KeyTag::kExtent:
    case KeyTag::kVersion:
      if (std::string value; txn.Get(key, &value)) {
        if (const auto blob = BlobInRow(key, value)) ForgetBlobReference(txn, key, *blob);
      }
      break;
    case KeyTag::kOrphan:
      if (std::string until_ms; txn.Get(key, &until_ms) && !until_ms.empty()) {
        txn.Delete(KeptOrphanOf(key, until_ms));
      }
      break;
    case KeyTag::kClient:
      if (pb::ClientRecord client; txn.GetRecord(key, &client)) ForgetClient(context, client);
      return;
    case KeyTag::kClientDelegations:
      if (pb::ClientDelegationsRecord counts; txn.GetRecord(key, &counts)) {
        AddToHeldDelegations(txn, -int64_t{counts.held()});
      }
      break;
    default:
      break;
  }
  txn.Delete(key);
}

}  // namespace openefs::metadata
