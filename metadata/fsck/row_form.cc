#include "metadata/fsck/row_form.h"

#include "absl/strings/str_cat.h"
#include "common/limits.h"
#include "metadata/contract/replay_slots.h"
#include "metadata/kv/transaction.h"
#include "metadata/schema/quotas.h"
#include "metadata/schema/range_counts.h"
#include "metadata/schema/versions.h"
#include "metadata/state/audit_table.h"
#include "metadata/state/cluster_table.h"
#include "metadata/state/limits.h"
#include "proto/cluster.pb.h"
#include "proto/records.pb.h"

namespace openefs::metadata {
namespace {

struct RowForm {
  KeyTag tag;
  bool cluster_wide;
  size_t min_bytes;  // of the key after its prefix
  size_t max_bytes;
  bool (*parses)(absl::string_view value);
};

template <typename Record>
bool Parses(absl::string_view value) {
  Record record;
  return ParseRecord(value, &record);
}
bool IsEmpty(absl::string_view value) { return value.empty(); }
bool IsNumber(absl::string_view value) { return value.size() == 8; }
bool AreTwoNumbers(absl::string_view value) { return value.size() == 16; }
bool IsEmptyOrNumber(absl::string_view value) { return IsEmpty(value) || IsNumber(value); }
bool AreRangeCounts(absl::string_view value) { return RangeCounts::Decode(value).has_value(); }
bool IsXattrValue(absl::string_view value) { return value.size() <= kMaxXattrValueBytes; }
bool IsRecordKey(absl::string_view value) {
  const bool text = value.find('\xff') == absl::string_view::npos;  // which UTF-8 never has
  return text && !value.empty() && value.size() <= kMaxRecordKeyBytes;
}

bool IsVersion(absl::string_view value) { return EncodeVersion(DecodeVersion(value)) == value; }

// Of a versioned row without its file system, and what the key of a version adds to that.
constexpr size_t kMinVersionedBytes = 1 + 8;
constexpr size_t kMaxVersionedBytes = kMinVersionedBytes + kMaxNameBytes;
constexpr size_t kVersionSuffixBytes = 1 + 8;
constexpr size_t kMaxJobBytes = 4096;  // names of jobs are ours; any length would do

constexpr RowForm kForms[] = {
    {KeyTag::kInode, false, 8, 8, Parses<pb::InodeRecord>},
    {KeyTag::kDirentByName, false, 9, 8 + kMaxNameBytes, Parses<pb::DirentRecord>},
    {KeyTag::kDirentByCookie, false, 16, 16, Parses<pb::DirentRecord>},
    {KeyTag::kExtent, false, 16, 16, Parses<pb::ExtentRecord>},
    {KeyTag::kXattr, false, 9, 8 + kMaxXattrNameBytes, IsXattrValue},
    {KeyTag::kOrphan, false, 8, 8, IsEmptyOrNumber},
    {KeyTag::kUsage, false, 0, 0, Parses<pb::UsageRecord>},
    {KeyTag::kInodeCounter, false, 4, 4, IsNumber},
    {KeyTag::kStateByFile, false, 16, 16, IsEmpty},
    {KeyTag::kLockRange, false, 24, 24, Parses<pb::LockRecord>},
    {KeyTag::kDenyByFile, false, 16, 16, IsEmpty},
    {KeyTag::kPurgeCursor, false, 8, 8, IsNumber},
    {KeyTag::kDelegationByFile, false, 16, 16, IsNumber},
    {KeyTag::kTransferState, false, 0, 0, Parses<pb::TransferState>},
    {KeyTag::kSnapshotHead, false, 0, 0, Parses<pb::SnapshotHead>},
    {KeyTag::kSnapshot, false, 8, 8, Parses<pb::SnapshotRecord>},
    {KeyTag::kSnapshotName, false, 1, kMaxNameBytes, IsNumber},
    {KeyTag::kVersion, false, kMinVersionedBytes + kVersionSuffixBytes,
     kMaxVersionedBytes + kVersionSuffixBytes, IsVersion},
    {KeyTag::kChanged, false, 8 + kMinVersionedBytes, 8 + kMaxVersionedBytes, IsVersion},
    {KeyTag::kQuota, false, kQuotaKeyBytes, kQuotaKeyBytes, Parses<pb::QuotaRecord>},
    {KeyTag::kQuotaUsage, false, kQuotaKeyBytes, kQuotaKeyBytes, Parses<pb::QuotaAccount>},
    {KeyTag::kQuotaLedger, false, kQuotaKeyBytes, kQuotaKeyBytes, Parses<pb::QuotaLedger>},
    {KeyTag::kQuotaHead, false, 0, 0, Parses<pb::QuotaHead>},
    {KeyTag::kUnlabelled, false, 16, 16, IsEmpty},
    {KeyTag::kLifecycle, false, 0, 0, Parses<pb::LifecycleRecord>},
    {KeyTag::kIdleFile, false, 17, 17, IsEmpty},
    {KeyTag::kPackQueue, false, 8, 8, IsNumber},
    {KeyTag::kPackScan, false, 0, 0, IsNumber},
    {KeyTag::kMeter, false, 0, 0, Parses<pb::MeterRecord>},
    {KeyTag::kMeterMinute, false, 8, 8, Parses<pb::MeterMinute>},
    {KeyTag::kShard, false, 0, 0, Parses<pb::ShardRecord>},
    {KeyTag::kLeg, false, 12, 12, Parses<pb::Leg>},
    {KeyTag::kFence, false, 4, 4, Parses<pb::FenceRecord>},
    {KeyTag::kEnded, false, 8, 16, IsEmpty},
    {KeyTag::kDismissals, false, 0, 0, Parses<pb::DismissalsRecord>},
    {KeyTag::kForeignName, false, 8, 8, IsNumber},
    {KeyTag::kRangeCounts, false, 8, 8, AreRangeCounts},
    {KeyTag::kFileAuditHead, false, 0, 0, Parses<pb::FileAuditHead>},
    {KeyTag::kFileAuditEvent, false, 8, 8, Parses<pb::FileAuditEvent>},
    {KeyTag::kFileAuditRemoval, false, 8, 8, IsNumber},
    {KeyTag::kLostOpens, false, 8, 8, Parses<pb::LostOpensRecord>},
    {KeyTag::kDoubts, false, 0, 0, IsNumber},
    {KeyTag::kLeaseHolder, true, 16, 16, Parses<pb::LeaseHolderRecord>},
    {KeyTag::kLeaseBlock, true, 16, 16, Parses<pb::LeaseBlockRecord>},
    {KeyTag::kLeaseClaim, true, 8, 8, Parses<pb::LeaseClaimRecord>},
    {KeyTag::kLeaseRecall, true, 25, 25, Parses<pb::LeaseRecallRecord>},
    {KeyTag::kShardedSerial, true, 0, 0, IsNumber},
    {KeyTag::kMeterMonth, true, 12, 12, Parses<pb::MeterMonth>},
    {KeyTag::kBlob, true, 16, 16, Parses<pb::BlobRecord>},
    {KeyTag::kCollectQueue, true, 24, 24, IsEmpty},
    {KeyTag::kRepairQueue, true, 16, 16, Parses<pb::RepairRecord>},
    {KeyTag::kRepairOrder, true, 20, 20, IsEmpty},
    {KeyTag::kPurgeQueue, true, 16, 16, Parses<pb::PurgeRecord>},
    {KeyTag::kKeptOrphan, true, 24, 24, IsEmpty},
    {KeyTag::kPlacementFence, true, 4, 4, Parses<pb::PlacementFenceRecord>},
    {KeyTag::kMergeQueue, true, 16, 16, Parses<pb::MergeRecord>},
    {KeyTag::kBackReference, true, 16 + kKeyPrefixBytes + 16,
     16 + kKeyPrefixBytes + 1 + 16 + kVersionSuffixBytes, IsNumber},
    {KeyTag::kRelocationQueue, true, 24, 24, IsNumber},
    {KeyTag::kUnloggedPosition, true, 0, 0, AreTwoNumbers},
    {KeyTag::kRules, true, 0, 0, Parses<pb::RulesRecord>},
    {KeyTag::kStateHash, true, 0, 0, IsNumber},
    {KeyTag::kAppliedIndex, true, 0, 0, IsNumber},
    {KeyTag::kLastWallTime, true, 0, 0, IsNumber},
    {KeyTag::kClient, true, 8, 8, Parses<pb::ClientRecord>},
    {KeyTag::kClientByOwner, true, 0, kMaxClientOwnerBytes, Parses<pb::ClientOwnerRecord>},
    {KeyTag::kSession, true, 16, 16, Parses<pb::SessionRecord>},
    {KeyTag::kSessionByClient, true, 24, 24, IsEmpty},
    {KeyTag::kSlot, true, 20, 20, Parses<pb::SlotRecord>},
    {KeyTag::kState, true, 8, 8, Parses<pb::StateRecord>},
    {KeyTag::kStateByClient, true, 16, 16, IsEmpty},
    {KeyTag::kStateByOwner, true, 25, 25 + kMaxOwnerBytes, IsNumber},
    {KeyTag::kStateCounter, true, 0, 0, IsNumber},
    {KeyTag::kClientUsage, true, 8, 8, Parses<pb::ClientUsageRecord>},
    {KeyTag::kClientCounter, true, 0, 0, IsNumber},
    {KeyTag::kLockStateByOpen, true, 16, 16, IsEmpty},
    {KeyTag::kClientCount, true, 0, 0, IsNumber},
    {KeyTag::kGuestCount, true, 0, 0, IsNumber},
    {KeyTag::kGoneClient, true, 8, 8, IsEmpty},
    {KeyTag::kStateOwner, true, 9, 9 + kMaxOwnerBytes, Parses<pb::StateOwnerRecord>},
    {KeyTag::kStateOfOwner, true, 21, 21 + kMaxOwnerBytes, IsEmpty},
    {KeyTag::kClosedState, true, 8, 8, Parses<pb::StateOwner>},
    {KeyTag::kReplayAddress, true, kReplayAddressBytes, kReplayAddressBytes, IsNumber},
    {KeyTag::kReplay, true, kReplayAddressBytes + 4, kReplayAddressBytes + 4,
     Parses<pb::SlotRecord>},
    {KeyTag::kDelegation, true, 8, 8, Parses<pb::DelegationRecord>},
    {KeyTag::kDelegationByClient, true, 16, 16, IsEmpty},
    {KeyTag::kClientDelegations, true, 8, 8, Parses<pb::ClientDelegationsRecord>},
    {KeyTag::kRecall, true, 16, 16, IsEmpty},
    {KeyTag::kDelegationTotals, true, 0, 0, Parses<pb::DelegationTotalsRecord>},
    {KeyTag::kClusterMap, true, 0, 0, Parses<pb::ClusterMap>},
    {KeyTag::kNode, true, 4, 4, Parses<pb::DataNode>},
    {KeyTag::kPlacementGroup, true, 4, 4, Parses<pb::PlacementGroup>},
    {KeyTag::kFileSystem, true, 8, 8, Parses<pb::FileSystem>},
    {KeyTag::kFileSystemName, true, 1, kMaxFsNameBytes, IsNumber},
    {KeyTag::kFileSystemCount, true, 0, 0, IsNumber},
    {KeyTag::kMetadataGroup, true, 4, 4, Parses<pb::MetadataGroup>},
    {KeyTag::kEpochLog, true, 4, 4, Parses<pb::EpochRecord>},
    {KeyTag::kSecrets, true, 0, 0, Parses<pb::ClusterSecrets>},
    {KeyTag::kJobLease, true, 0, kMaxJobBytes, Parses<pb::JobLeaseRecord>},
    {KeyTag::kRecord, true, 1, kMaxRecordKeyBytes, Parses<pb::RevisedRecord>},
    {KeyTag::kRecordChange, true, 8, 8, IsRecordKey},
    {KeyTag::kRecordRevision, true, 0, 0, IsNumber},
    {KeyTag::kAuditEvent, true, 8, 8, Parses<pb::AuditEvent>},
    {KeyTag::kAuditById, true, kAuditIdBytes, kAuditIdBytes, IsNumber},
    {KeyTag::kAuditByAccount, true, kAuditAccountBytes + 8, kAuditAccountBytes + 8, IsEmpty},
    {KeyTag::kAuditQueue, true, kAuditAccountBytes + 9, kAuditAccountBytes + 9, IsEmpty},
    {KeyTag::kAuditQueueHead, true, kAuditAccountBytes + 1, kAuditAccountBytes + 1,
     Parses<pb::AuditQueueHead>},
    {KeyTag::kResidence, true, 8, 8, Parses<pb::Residence>},
    {KeyTag::kDeparture, true, 0, 0, IsNumber},
    {KeyTag::kTransfer, true, 8, 8, Parses<pb::TransferRecord>},
    {KeyTag::kChangedRow, true, 8 + kKeyPrefixBytes,
     8 + kKeyPrefixBytes + kMaxVersionedBytes + kVersionSuffixBytes, IsEmpty},
};

const RowForm* FormOf(bool cluster_wide, KeyTag tag) {
  for (const RowForm& form : kForms) {
    if (form.tag == tag && form.cluster_wide == cluster_wide) return &form;
  }
  return nullptr;
}

}  // namespace

std::string FaultOfRow(absl::string_view key, absl::string_view value) {
  if (key.size() < kKeyPrefixBytes) return "a key that is too short";
  KeyReader reader(key);
  const FileSystemId fs = reader.U64();
  const auto tag = static_cast<KeyTag>(reader.U8());
  const auto fault = [tag](const char* what) {
    return absl::StrCat(what, ", tag ", absl::Hex(static_cast<uint8_t>(tag)));
  };
  const RowForm* form = FormOf(fs == keys::kClusterWide, tag);
  if (form == nullptr) return fault("a key of an unknown kind");
  if (reader.Rest().size() < form->min_bytes || reader.Rest().size() > form->max_bytes) {
    return fault("a key of a wrong length");
  }
  if (tag == KeyTag::kVersion && form->parses(value)) {
    const std::string row = ParseVersionKey(key).row;
    if (!IsVersioned(TagOf(row))) return "a version of a kind of row that has none";
    if (const auto old = DecodeVersion(value)) return FaultOfRow(row, *old);
  }
  return form->parses(value) ? "" : fault("a value that is malformed");
}

SoundRows::SoundRows(const KvSnapshot& snapshot, FileSystemId fs, KeyTag tag) {
  const std::string prefix = keys::Prefix(fs, tag);
  it_ = snapshot.Scan(prefix, PrefixEnd(prefix));
  Settle();
}

void SoundRows::Settle() {
  while (it_->Valid() && !FaultOfRow(it_->Key(), it_->Value()).empty()) it_->Next();
}

uint64_t FindNumber(const KvSnapshot& snapshot, const std::string& key) {
  std::string value;
  return snapshot.Get(key, &value) && value.size() == 8 ? DecodeU64(value) : 0;
}

}  // namespace openefs::metadata
