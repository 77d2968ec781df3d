// Every key of a group's store. A key begins with the file system (0: cluster-wide), then one tag
// byte, then big-endian ids, so that byte order is the order scans want and everything of one file
// system, one directory or one file lies together. Values are the records of proto/records.proto.
#pragma once

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "common/ids.h"
#include "metadata/contract/big_endian.h"

namespace openefs::metadata {

// On disk: never renumber. Letters group what belongs together.
enum class KeyTag : uint8_t {
  // Per file system.
  kInode = 0x10,           // inode                        -> InodeRecord
  kDirentByName = 0x11,    // directory, name              -> DirentRecord
  kDirentByCookie = 0x12,  // directory, cookie            -> DirentRecord with name
  kExtent = 0x13,          // inode, end                   -> ExtentRecord
  kOrphan =
      0x14,  // inode                        -> unlinked and open: empty; else KeptOrphan's time
  kUsage = 0x15,             //                              -> UsageRecord
  kInodeCounter = 0x16,      // shard                        -> next counter, 8 bytes big-endian
  kStateByFile = 0x18,       // inode, state                 -> empty
  kLockRange = 0x19,         // inode, start, state          -> LockRecord
  kDenyByFile = 0x1A,        // inode, state                 -> empty: opens with a share_deny
  kPurgeCursor = 0x1B,       // directory                    -> cookie up to which it is purged
  kDelegationByFile = 0x1C,  // inode, client            -> delegation, 8 bytes big-endian
  kLifecycle = 0x1D,         //                              -> LifecycleRecord
  kIdleFile = 0x1E,          // IdleQueue, minute, inode     -> empty
  kMeter = 0x1F,             //                              -> MeterRecord
  kMeterMinute = 0x20,       // minute                       -> MeterMinute
  kShard = 0x21,             //                              -> ShardRecord
  kLeg = 0x22,               // transaction, number          -> Leg
  kFence = 0x23,             // shard of the first legs      -> FenceRecord
  kEnded = 0x24,             // client or session id         -> empty: see state/guest_table.h
  kForeignName = 0x25,       // digest of directory and name -> inode, 8 bytes big-endian
  kRangeCounts = 0x26,       // inode                        -> see range_counts.h
  kSnapshotHead = 0x27,      //                              -> SnapshotHead
  kSnapshot = 0x28,          // number                       -> SnapshotRecord
  kVersion = 0x29,           // row, NUL, snapshot           -> see versions.h
  kChanged = 0x2A,           // snapshot, row                -> the first byte of its kVersion
  kXattr = 0x2B,             // inode, name                  -> an extended attribute
  kQuota = 0x2C,             // see QuotaKey in quotas.h     -> QuotaRecord
  kQuotaUsage = 0x2D,        // the same                     -> QuotaAccount
  kQuotaHead = 0x90,         //                              -> QuotaHead
  kQuotaLedger = 0x91,       // as kQuota                    -> QuotaLedger
  kUnlabelled = 0x92,        // label, directory             -> empty: see state/quota_trees.h
  kSnapshotName = 0x2F,      // name                         -> snapshot, 8 bytes big-endian
  kTransferState = 0x2E,     //                              -> TransferState
  kDismissals = 0xD8,        //                              -> DismissalsRecord
  kLostOpens = 0xC4,         // block                        -> LostOpensRecord
  kDoubts = 0xC5,            //                              -> clients in doubt, 8 bytes big-endian
  kPackQueue = 0xA8,         // first inode of a block       -> Unix ms since when it waits
  kPackScan = 0xA9,          //                              -> next inode: see packing.h
  // Per file system: the file audit log. An inverted number sorts the newest event first.
  kFileAuditHead = 0xB8,     //                 -> FileAuditHead
  kFileAuditEvent = 0xB9,    // inverted number -> FileAuditEvent
  kFileAuditRemoval = 0xBA,  // directory       -> number of its removal, 8 bytes big-endian
  // Cluster-wide: data.
  kBlob = 0x30,            // blob                          -> BlobRecord
  kCollectQueue = 0x31,    // Unix ms when queued, blob     -> empty
  kRepairQueue = 0x32,     // blob                          -> RepairRecord
  kPurgeQueue = 0x33,      // file system, inode            -> PurgeRecord: extents to be freed
  kPlacementFence = 0x34,  // placement group               -> PlacementFenceRecord
  kMergeQueue = 0x35,      // file system, inode            -> MergeRecord: perhaps in many pieces
  kKeptOrphan = 0x36,      // Unix ms when it goes, file system, inode -> empty: see state/orphans.h
  kMeterMonth = 0x37,      // month, file system            -> MeterMonth
  kRepairOrder = 0x39,     // missing mask, blob            -> empty: the queue as it is listed
  kBackReference = 0xA0,   // blob, key of an extent or its version -> count, 8 bytes big-endian
  kRelocationQueue = 0xA1,   // file system, blob -> Unix ms when it is due, 8 bytes big-endian
  kUnloggedPosition = 0x3B,  //                             -> term and number, 8 bytes each
  kRules = 0x3C,             //                               -> RulesRecord
  kStateHash = 0x3D,         //                               -> 8 bytes big-endian
  kAppliedIndex = 0x3E,      //                               -> 8 bytes big-endian
  kLastWallTime = 0x3F,      //                               -> 8 bytes big-endian
  // Cluster-wide: clients, sessions, state.
  kClient = 0x40,           // client                      -> ClientRecord
  kClientByOwner = 0x41,    // co_ownerid                  -> ClientOwnerRecord
  kSession = 0x42,          // session id                  -> SessionRecord
  kSessionByClient = 0x43,  // client, session id          -> empty
  kSlot = 0x44,             // session id, slot            -> SlotRecord
  kState = 0x45,            // state                       -> StateRecord
  kStateByClient = 0x46,    // client, state               -> empty
  kStateByOwner = 0x47,     // client, kind, file system, inode, owner -> state, 8 bytes big-endian
  kStateCounter = 0x48,     //                             -> 8 bytes big-endian
  kClientUsage = 0x49,      // client                      -> ClientUsageRecord
  kClientCounter = 0x4A,    //                             -> 8 bytes big-endian
  kLockStateByOpen = 0x4B,  // state of the open, state    -> empty
  kClientCount = 0x4C,      //                             -> 8 bytes big-endian
  kGuestCount = 0xD9,       //                             -> 8 bytes big-endian; none: 0
  kGoneClient = 0x4D,       // client                      -> empty: its states are to be removed
  // Cluster-wide: NFSv4.0.
  kStateOwner = 0x4E,     // client, kind, owner           -> StateOwnerRecord
  kStateOfOwner = 0x4F,   // client, kind, length of the owner, owner, state -> empty
  kClosedState = 0x50,    // state                         -> its open-owner, as StateOwner
  kReplayAddress = 0x51,  // address                       -> its clients, 8 bytes big-endian
  kReplay = 0x52,         // address, slot                 -> SlotRecord
  // Cluster-wide: delegations. Their ids are those of states.
  kDelegation = 0x53,          // delegation               -> DelegationRecord
  kDelegationByClient = 0x54,  // client, delegation       -> empty
  kClientDelegations = 0x55,   // client                   -> ClientDelegationsRecord
  kRecall = 0x56,              // Unix ms when it is over, delegation -> empty
  kDelegationTotals = 0x57,    //                          -> DelegationTotalsRecord
  // Cluster-wide: leased inodes. They are recalled before their file system migrates.
  kLeaseHolder = 0xC0,  // file system, holder                  -> LeaseHolderRecord
  kLeaseBlock = 0xC1,   // file system, block                   -> LeaseBlockRecord
  kLeaseClaim = 0xC2,   // client                               -> LeaseClaimRecord
  kLeaseRecall = 0xC3,  // file system, holder, LeaseKind, id   -> LeaseRecallRecord
  // System group.
  kClusterMap = 0x60,       //                              -> ClusterMap (epoch and cluster id)
  kNode = 0x61,             // node                         -> DataNode
  kPlacementGroup = 0x62,   // placement group              -> PlacementGroup
  kFileSystem = 0x63,       // file system                  -> FileSystem
  kSecrets = 0x64,          //                              -> ClusterSecrets
  kJobLease = 0x65,         // name                         -> JobLeaseRecord
  kRecord = 0x66,           // key                          -> RevisedRecord
  kRecordChange = 0x67,     // revision                     -> key
  kRecordRevision = 0x68,   //                              -> 8 bytes big-endian
  kMetadataGroup = 0x69,    // group                        -> MetadataGroup
  kFileSystemName = 0x6A,   // name                         -> file system, 8 bytes big-endian
  kFileSystemCount = 0x6B,  //                              -> 8 bytes big-endian
  kShardedSerial = 0x6C,    //                              -> 8 bytes big-endian
  kEpochLog = 0x6F,         // slot of a ring               -> EpochRecord
  // System group: the audit log. An inverted time sorts the newest event first.
  kAuditEvent = 0xB0,      // inverted time          -> AuditEvent
  kAuditById = 0xB1,       // id                     -> time, 8 bytes big-endian
  kAuditByAccount = 0xB2,  // account, inverted time -> empty
  kAuditQueue = 0xB3,      // account, stage, time   -> empty
  kAuditQueueHead = 0xB4,  // account, stage         -> AuditQueueHead
  // Cluster-wide: file systems that migrate.
  kResidence = 0x70,   // file system                      -> Residence
  kDeparture = 0x71,   //                                  -> the file system that leaves, 8 bytes
  kTransfer = 0x72,    // file system                      -> TransferRecord
  kChangedRow = 0x73,  // file system, key                 -> empty: see migration/changed_rows.h
};

inline constexpr size_t kKeyPrefixBytes = sizeof(FileSystemId) + sizeof(KeyTag);

// Of a key of at least kKeyPrefixBytes.
inline KeyTag TagOf(absl::string_view key) {
  return static_cast<KeyTag>(static_cast<uint8_t>(key[sizeof(FileSystemId)]));
}

// Builds a key piece by piece. Variable-length pieces come last, so none needs an escape.
class KeyBuilder {
 public:
  KeyBuilder(FileSystemId fs, KeyTag tag);
  KeyBuilder& U8(uint8_t value) { return BigEndian(value, 1); }
  KeyBuilder& U32(uint32_t value) { return BigEndian(value, 4); }
  KeyBuilder& U64(uint64_t value) { return BigEndian(value, 8); }
  KeyBuilder& Bytes(absl::string_view bytes) {
    key_.append(bytes.data(), bytes.size());
    return *this;
  }
  KeyBuilder& Blob(BlobId id) { return U64(id.high).U64(id.low); }
  operator std::string() && { return std::move(key_); }  // at the end of a chain
  operator std::string() & { return std::move(key_); }

 private:
  KeyBuilder& BigEndian(uint64_t value, size_t bytes);
  std::string key_;
};

// The first key that does not begin with `prefix`: the end of its scan.
std::string PrefixEnd(absl::string_view prefix);

namespace keys {

inline constexpr FileSystemId kClusterWide = 0;

inline std::string Prefix(FileSystemId fs, KeyTag tag) { return KeyBuilder(fs, tag); }

// ---- per file system

inline std::string Inode(FileSystemId fs, InodeId inode) {
  return KeyBuilder(fs, KeyTag::kInode).U64(inode);
}
inline std::string DirentByName(FileSystemId fs, InodeId directory, absl::string_view name) {
  return KeyBuilder(fs, KeyTag::kDirentByName).U64(directory).Bytes(name);
}
inline std::string DirentByCookie(FileSystemId fs, InodeId directory, uint64_t cookie) {
  return KeyBuilder(fs, KeyTag::kDirentByCookie).U64(directory).U64(cookie);
}
inline std::string DirentsByCookie(FileSystemId fs, InodeId directory) {
  return KeyBuilder(fs, KeyTag::kDirentByCookie).U64(directory);
}
// An extent stands under the offset after its last byte: a forward scan from offset + 1 begins
// with the extent that covers `offset`, or the first one after it.
inline std::string Extent(FileSystemId fs, InodeId inode, uint64_t end) {
  return KeyBuilder(fs, KeyTag::kExtent).U64(inode).U64(end);
}
inline std::string Extents(FileSystemId fs, InodeId inode) {
  return KeyBuilder(fs, KeyTag::kExtent).U64(inode);
}
inline std::string Orphan(FileSystemId fs, InodeId inode) {
  return KeyBuilder(fs, KeyTag::kOrphan).U64(inode);
}
inline std::string Usage(FileSystemId fs) { return KeyBuilder(fs, KeyTag::kUsage); }
inline std::string InodeCounter(FileSystemId fs, uint16_t shard) {
  return KeyBuilder(fs, KeyTag::kInodeCounter).U32(shard);
}
inline std::string StateByFile(FileSystemId fs, InodeId inode, uint64_t state) {
  return KeyBuilder(fs, KeyTag::kStateByFile).U64(inode).U64(state);
}
inline std::string StatesOfFile(FileSystemId fs, InodeId inode) {
  return KeyBuilder(fs, KeyTag::kStateByFile).U64(inode);
}
inline std::string LockRange(FileSystemId fs, InodeId inode, uint64_t start, uint64_t state) {
  return KeyBuilder(fs, KeyTag::kLockRange).U64(inode).U64(start).U64(state);
}
inline std::string LocksOfFile(FileSystemId fs, InodeId inode) {
  return KeyBuilder(fs, KeyTag::kLockRange).U64(inode);
}
inline std::string RangeCountsOfFile(FileSystemId fs, InodeId inode) {
  return KeyBuilder(fs, KeyTag::kRangeCounts).U64(inode);
}

inline std::string DenyByFile(FileSystemId fs, InodeId inode, uint64_t state) {
  return KeyBuilder(fs, KeyTag::kDenyByFile).U64(inode).U64(state);
}
inline std::string DeniesOfFile(FileSystemId fs, InodeId inode) {
  return KeyBuilder(fs, KeyTag::kDenyByFile).U64(inode);
}

inline std::string DelegationByFile(FileSystemId fs, InodeId inode, uint64_t client) {
  return KeyBuilder(fs, KeyTag::kDelegationByFile).U64(inode).U64(client);
}
inline std::string DelegationsOfFile(FileSystemId fs, InodeId inode) {
  return KeyBuilder(fs, KeyTag::kDelegationByFile).U64(inode);
}

inline std::string PurgeCursor(FileSystemId fs, InodeId directory) {
  return KeyBuilder(fs, KeyTag::kPurgeCursor).U64(directory);
}

inline std::string SnapshotHead(FileSystemId fs) { return KeyBuilder(fs, KeyTag::kSnapshotHead); }
inline std::string Snapshot(FileSystemId fs, uint64_t number) {
  return KeyBuilder(fs, KeyTag::kSnapshot).U64(number);
}
inline std::string SnapshotName(FileSystemId fs, absl::string_view name) {
  return KeyBuilder(fs, KeyTag::kSnapshotName).Bytes(name);
}
// `row` is the whole key of a versioned row. It is stored without its file system.
inline std::string Version(absl::string_view row, uint64_t snapshot) {
  KeyReader key(row);
  const FileSystemId fs = key.U64();
  return KeyBuilder(fs, KeyTag::kVersion).Bytes(key.Rest()).U8(0).U64(snapshot);
}
inline std::string Changed(uint64_t snapshot, absl::string_view row) {
  KeyReader key(row);
  const FileSystemId fs = key.U64();
  return KeyBuilder(fs, KeyTag::kChanged).U64(snapshot).Bytes(key.Rest());
}
inline std::string ChangedAfter(FileSystemId fs, uint64_t snapshot) {
  return KeyBuilder(fs, KeyTag::kChanged).U64(snapshot);
}

inline std::string TransferState(FileSystemId fs) { return KeyBuilder(fs, KeyTag::kTransferState); }

inline std::string Lifecycle(FileSystemId fs) { return KeyBuilder(fs, KeyTag::kLifecycle); }
inline std::string IdleFile(FileSystemId fs, uint8_t queue, uint64_t minute, InodeId inode) {
  return KeyBuilder(fs, KeyTag::kIdleFile).U8(queue).U64(minute).U64(inode);
}
inline std::string PackQueue(FileSystemId fs, InodeId block) {
  return KeyBuilder(fs, KeyTag::kPackQueue).U64(block);
}
inline std::string PackScan(FileSystemId fs) { return KeyBuilder(fs, KeyTag::kPackScan); }
inline std::string Meter(FileSystemId fs) { return KeyBuilder(fs, KeyTag::kMeter); }
inline std::string MeterMinute(FileSystemId fs, uint64_t minute) {
  return KeyBuilder(fs, KeyTag::kMeterMinute).U64(minute);
}
inline std::string Shard(FileSystemId fs) { return KeyBuilder(fs, KeyTag::kShard); }
inline std::string Leg(FileSystemId fs, uint64_t transaction, uint32_t number) {
  return KeyBuilder(fs, KeyTag::kLeg).U64(transaction).U32(number);
}
inline std::string Fence(FileSystemId fs, uint16_t shard) {
  return KeyBuilder(fs, KeyTag::kFence).U32(shard);
}
inline std::string Ended(FileSystemId fs, absl::string_view id) {
  return KeyBuilder(fs, KeyTag::kEnded).Bytes(id);
}
inline std::string Dismissals(FileSystemId fs) { return KeyBuilder(fs, KeyTag::kDismissals); }
inline std::string ForeignName(FileSystemId fs, uint64_t digest) {
  return KeyBuilder(fs, KeyTag::kForeignName).U64(digest);
}

// ---- cluster-wide: data

inline std::string Blob(BlobId id) { return KeyBuilder(kClusterWide, KeyTag::kBlob).Blob(id); }
inline std::string Collect(uint64_t queued_ms, BlobId id) {
  return KeyBuilder(kClusterWide, KeyTag::kCollectQueue).U64(queued_ms).Blob(id);
}
inline std::string Repair(BlobId id) {
  return KeyBuilder(kClusterWide, KeyTag::kRepairQueue).Blob(id);
}
// Blobs of one placement group that miss the same fragments lie together: whoever repairs can pass
// over those whose nodes are down, and begin with those that can lose least.
inline std::string RepairOrder(uint32_t missing_mask, BlobId id) {
  return KeyBuilder(kClusterWide, KeyTag::kRepairOrder).U32(missing_mask).Blob(id);
}
// The part of kPurgeQueue or kMergeQueue that is of one file system.
inline std::string QueueOf(KeyTag queue, FileSystemId fs) {
  return KeyBuilder(kClusterWide, queue).U64(fs);
}
inline std::string Purge(FileSystemId fs, InodeId inode) {
  return KeyBuilder(kClusterWide, KeyTag::kPurgeQueue).U64(fs).U64(inode);
}
inline std::string KeptOrphan(uint64_t until_ms, FileSystemId fs, InodeId inode) {
  return KeyBuilder(kClusterWide, KeyTag::kKeptOrphan).U64(until_ms).U64(fs).U64(inode);
}
inline std::string Merge(FileSystemId fs, InodeId inode) {
  return KeyBuilder(kClusterWide, KeyTag::kMergeQueue).U64(fs).U64(inode);
}
inline std::string BackReference(BlobId id, absl::string_view row) {
  return KeyBuilder(kClusterWide, KeyTag::kBackReference).Blob(id).Bytes(row);
}
inline std::string Relocation(FileSystemId fs, BlobId id) {
  return KeyBuilder(kClusterWide, KeyTag::kRelocationQueue).U64(fs).Blob(id);
}
inline std::string MeterMonth(uint32_t month, FileSystemId fs) {
  return KeyBuilder(kClusterWide, KeyTag::kMeterMonth).U32(month).U64(fs);
}
inline std::string Rules() { return KeyBuilder(kClusterWide, KeyTag::kRules); }
inline std::string UnloggedPosition() {
  return KeyBuilder(kClusterWide, KeyTag::kUnloggedPosition);
}
inline std::string PlacementFence(uint32_t placement_group) {
  return KeyBuilder(kClusterWide, KeyTag::kPlacementFence).U32(placement_group);
}
inline std::string AppliedIndex() { return KeyBuilder(kClusterWide, KeyTag::kAppliedIndex); }
inline std::string StateHash() { return KeyBuilder(kClusterWide, KeyTag::kStateHash); }
inline std::string LastWallTime() { return KeyBuilder(kClusterWide, KeyTag::kLastWallTime); }

// ---- cluster-wide: clients, sessions, state

inline std::string Client(uint64_t client) {
  return KeyBuilder(kClusterWide, KeyTag::kClient).U64(client);
}
inline std::string ClientByOwner(absl::string_view owner_id) {
  return KeyBuilder(kClusterWide, KeyTag::kClientByOwner).Bytes(owner_id);
}
inline std::string Session(absl::string_view session_id) {
  return KeyBuilder(kClusterWide, KeyTag::kSession).Bytes(session_id);
}
inline std::string SessionByClient(uint64_t client, absl::string_view session_id) {
  return KeyBuilder(kClusterWide, KeyTag::kSessionByClient).U64(client).Bytes(session_id);
}
inline std::string SessionsOfClient(uint64_t client) {
  return KeyBuilder(kClusterWide, KeyTag::kSessionByClient).U64(client);
}
// Session ids are 16 bytes (the driver refuses others), so slots of one session are one prefix.
inline std::string Slot(absl::string_view session_id, uint32_t slot) {
  return KeyBuilder(kClusterWide, KeyTag::kSlot).Bytes(session_id).U32(slot);
}
inline std::string SlotsOfSession(absl::string_view session_id) {
  return KeyBuilder(kClusterWide, KeyTag::kSlot).Bytes(session_id);
}
inline std::string State(uint64_t state) {
  return KeyBuilder(kClusterWide, KeyTag::kState).U64(state);
}
inline std::string StateByClient(uint64_t client, uint64_t state) {
  return KeyBuilder(kClusterWide, KeyTag::kStateByClient).U64(client).U64(state);
}
inline std::string StatesOfClient(uint64_t client) {
  return KeyBuilder(kClusterWide, KeyTag::kStateByClient).U64(client);
}
// `kind` is pb::StateRecord::Kind.
inline std::string StateByOwner(uint64_t client, uint8_t kind, FileSystemId fs, InodeId inode,
                                absl::string_view owner) {
  return KeyBuilder(kClusterWide, KeyTag::kStateByOwner)
      .U64(client)
      .U8(kind)
      .U64(fs)
      .U64(inode)
      .Bytes(owner);
}
// Of all files, in their order.
inline std::string StatesOfOwners(uint64_t client, uint8_t kind) {
  return KeyBuilder(kClusterWide, KeyTag::kStateByOwner).U64(client).U8(kind);
}
inline std::string StateCounter() { return KeyBuilder(kClusterWide, KeyTag::kStateCounter); }
inline std::string ClientUsage(uint64_t client) {
  return KeyBuilder(kClusterWide, KeyTag::kClientUsage).U64(client);
}
inline std::string ClientCounter() { return KeyBuilder(kClusterWide, KeyTag::kClientCounter); }
inline std::string GoneClient(uint64_t client) {
  return KeyBuilder(kClusterWide, KeyTag::kGoneClient).U64(client);
}
inline std::string ClientCount() { return KeyBuilder(kClusterWide, KeyTag::kClientCount); }
inline std::string GuestCount() { return KeyBuilder(kClusterWide, KeyTag::kGuestCount); }
inline std::string LockStateByOpen(uint64_t open_state, uint64_t lock_state) {
  return KeyBuilder(kClusterWide, KeyTag::kLockStateByOpen).U64(open_state).U64(lock_state);
}
inline std::string LockStatesOfOpen(uint64_t open_state) {
  return KeyBuilder(kClusterWide, KeyTag::kLockStateByOpen).U64(open_state);
}

// ---- cluster-wide: NFSv4.0

inline std::string StateOwner(uint64_t client, uint8_t kind, absl::string_view owner) {
  return KeyBuilder(kClusterWide, KeyTag::kStateOwner).U64(client).U8(kind).Bytes(owner);
}
inline std::string OwnersOfClient(uint64_t client) {
  return KeyBuilder(kClusterWide, KeyTag::kStateOwner).U64(client);
}
inline std::string StatesOfStateOwner(uint64_t client, uint8_t kind, absl::string_view owner) {
  return KeyBuilder(kClusterWide, KeyTag::kStateOfOwner)
      .U64(client)
      .U8(kind)
      .U32(static_cast<uint32_t>(owner.size()))
      .Bytes(owner);
}
inline std::string ClosedState(uint64_t state) {
  return KeyBuilder(kClusterWide, KeyTag::kClosedState).U64(state);
}
// Addresses are 16 bytes (metadata/contract/replay_slots.h).
inline std::string ReplayAddress(absl::string_view address) {
  return KeyBuilder(kClusterWide, KeyTag::kReplayAddress).Bytes(address);
}
inline std::string ReplaysOfAddress(absl::string_view address) {
  return KeyBuilder(kClusterWide, KeyTag::kReplay).Bytes(address);
}
inline std::string Replay(absl::string_view address, uint32_t slot) {
  return KeyBuilder(kClusterWide, KeyTag::kReplay).Bytes(address).U32(slot);
}

// ---- cluster-wide: delegations

inline std::string Delegation(uint64_t delegation) {
  return KeyBuilder(kClusterWide, KeyTag::kDelegation).U64(delegation);
}
inline std::string DelegationByClient(uint64_t client, uint64_t delegation) {
  return KeyBuilder(kClusterWide, KeyTag::kDelegationByClient).U64(client).U64(delegation);
}
inline std::string DelegationsOfClient(uint64_t client) {
  return KeyBuilder(kClusterWide, KeyTag::kDelegationByClient).U64(client);
}
inline std::string ClientDelegations(uint64_t client) {
  return KeyBuilder(kClusterWide, KeyTag::kClientDelegations).U64(client);
}
inline std::string Recall(uint64_t until_ms, uint64_t delegation) {
  return KeyBuilder(kClusterWide, KeyTag::kRecall).U64(until_ms).U64(delegation);
}
inline std::string DelegationTotals() {
  return KeyBuilder(kClusterWide, KeyTag::kDelegationTotals);
}

// ---- leased inodes

inline std::string LeaseHolders(FileSystemId fs) {
  return KeyBuilder(kClusterWide, KeyTag::kLeaseHolder).U64(fs);
}
inline std::string LeaseHolder(FileSystemId fs, uint64_t holder) {
  return KeyBuilder(kClusterWide, KeyTag::kLeaseHolder).U64(fs).U64(holder);
}
inline std::string LeaseBlock(FileSystemId fs, uint64_t block) {
  return KeyBuilder(kClusterWide, KeyTag::kLeaseBlock).U64(fs).U64(block);
}
inline std::string LeaseClaim(uint64_t client) {
  return KeyBuilder(kClusterWide, KeyTag::kLeaseClaim).U64(client);
}
inline std::string LeaseRecalls(FileSystemId fs, uint64_t holder) {
  return KeyBuilder(kClusterWide, KeyTag::kLeaseRecall).U64(fs).U64(holder);
}
inline std::string Doubts(FileSystemId fs) { return KeyBuilder(fs, KeyTag::kDoubts); }
inline std::string LostOpens(FileSystemId fs, uint64_t block) {
  return KeyBuilder(fs, KeyTag::kLostOpens).U64(block);
}

// ---- cluster-wide: file systems that migrate

inline std::string Residence(FileSystemId fs) {
  return KeyBuilder(kClusterWide, KeyTag::kResidence).U64(fs);
}
inline std::string Departure() { return KeyBuilder(kClusterWide, KeyTag::kDeparture); }
inline std::string Transfer(FileSystemId fs) {
  return KeyBuilder(kClusterWide, KeyTag::kTransfer).U64(fs);
}
inline std::string ChangedRow(FileSystemId fs, absl::string_view key) {
  return KeyBuilder(kClusterWide, KeyTag::kChangedRow).U64(fs).Bytes(key);
}

// ---- system group

inline std::string ClusterMap() { return KeyBuilder(kClusterWide, KeyTag::kClusterMap); }
inline std::string Node(uint32_t node) { return KeyBuilder(kClusterWide, KeyTag::kNode).U32(node); }
inline std::string PlacementGroup(uint32_t id) {
  return KeyBuilder(kClusterWide, KeyTag::kPlacementGroup).U32(id);
}
inline std::string FileSystem(FileSystemId fs) {
  return KeyBuilder(kClusterWide, KeyTag::kFileSystem).U64(fs);
}
inline std::string FileSystemName(absl::string_view name) {
  return KeyBuilder(kClusterWide, KeyTag::kFileSystemName).Bytes(name);
}
inline std::string FileSystemCount() { return KeyBuilder(kClusterWide, KeyTag::kFileSystemCount); }
inline std::string ShardedSerial() { return KeyBuilder(kClusterWide, KeyTag::kShardedSerial); }
inline std::string MetadataGroup(GroupId id) {
  return KeyBuilder(kClusterWide, KeyTag::kMetadataGroup).U32(id);
}
inline std::string EpochLog(uint32_t slot) {
  return KeyBuilder(kClusterWide, KeyTag::kEpochLog).U32(slot);
}
inline std::string Secrets() { return KeyBuilder(kClusterWide, KeyTag::kSecrets); }
inline std::string JobLease(absl::string_view job) {
  return KeyBuilder(kClusterWide, KeyTag::kJobLease).Bytes(job);
}
inline std::string Record(absl::string_view key) {
  return KeyBuilder(kClusterWide, KeyTag::kRecord).Bytes(key);
}
inline std::string RecordChange(uint64_t revision) {
  return KeyBuilder(kClusterWide, KeyTag::kRecordChange).U64(revision);
}
inline std::string RecordRevision() { return KeyBuilder(kClusterWide, KeyTag::kRecordRevision); }

}  // namespace keys
}  // namespace openefs::metadata
