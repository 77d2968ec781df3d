// The rows of leases that front-ends hold on inodes and clients (docs/internals/leases.md).
//
// While an inode is leased, none of its rows changes in a way that a reader could see. So a read of
// leased inodes has the same result on every replica that has the grant, until the holder returns
// them. lease_conflicts.h keeps that promise.
#pragma once

#include <compare>
#include <optional>
#include <string>
#include <vector>

#include "metadata/contract/inode_leases.h"
#include "metadata/state/context.h"
#include "proto/inode_lease.pb.h"

namespace openefs::metadata {

// Bounds the row of a block, and the recalls of one change. Further front-ends ask the leader.
inline constexpr size_t kMaxHoldersPerFileSystem = 256;

// The inode whose lease covers the row, or the rows with that prefix. Nothing: no lease does.
std::optional<InodeId> CoveringInode(absl::string_view key);

// False while clients do not see the live rows, or may soon see them in another group.
bool MayBeLeased(const Transaction& txn, FileSystemId fs);

// Empty: nobody holds an inode of the block.
pb::LeaseBlockRecord LeasesOfBlock(const Transaction& txn, FileSystemId fs, uint64_t block);
std::optional<pb::LeaseClaimRecord> FindClaim(const Transaction& txn, uint64_t client_id);
std::vector<uint64_t> HoldersOf(const Transaction& txn, FileSystemId fs);

// On disk: never renumber.
enum class LeaseKind : uint8_t { kEverything = 0, kBlock = 1, kClient = 2 };

// Something that a holder has to return. Its row goes when the holder has done so, or has expired.
struct LeaseRecall {
  FileSystemId fs = 0;
  uint64_t holder = 0;
  LeaseKind kind = LeaseKind::kEverything;
  uint64_t id = 0;  // of the block or client

  static LeaseRecall OfKey(absl::string_view key);
  std::string Key() const;
  auto operator<=>(const LeaseRecall&) const = default;
};

// Logs the recall, unless its row has all these inodes already.
void NoteLeaseRecall(Transaction& txn, const LeaseRecall& recall, const InodeSet& inodes,
                     uint64_t now_ms);

// One holder in an operation's hands.
class LeaseHolder {
 public:
  // Nothing: it has left or expired.
  static std::optional<LeaseHolder> Find(Transaction& txn, FileSystemId fs, uint64_t id);

  const pb::LeaseHolderRecord& record() const { return record_; }
  InodeSet Held(uint64_t block) const;
  bool HoldsClient(uint64_t client_id) const;

  // These two do nothing beyond the holder's limits, or if another holder has the client.
  void Grant(uint64_t block, const InodeSet& inodes);
  void Claim(const pb::ClientClaim& claim);

  void Return(uint64_t block, const InodeSet& inodes);
  void ReturnClient(uint64_t client_id);

  // One of these two ends every use that has changed something.
  void Store(uint64_t sequence);
  void Remove();

 private:
  LeaseHolder(Transaction* txn, FileSystemId fs, uint64_t id) : txn_(txn), fs_(fs), id_(id) {}

  void SetHeld(uint64_t block, const InodeSet& inodes);

  Transaction* txn_;
  FileSystemId fs_;
  uint64_t id_;
  pb::LeaseHolderRecord record_;
};

}  // namespace openefs::metadata
