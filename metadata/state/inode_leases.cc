#include "metadata/state/inode_leases.h"

#include <algorithm>

#include "common/check.h"
#include "common/shards.h"
#include "metadata/schema/keys.h"
#include "metadata/schema/snapshots.h"
#include "metadata/schema/versions.h"
#include "metadata/state/residence.h"

namespace openefs::metadata {
namespace {

void EraseNumber(uint64_t number, google::protobuf::RepeatedField<uint64_t>* numbers) {
  numbers->erase(std::remove(numbers->begin(), numbers->end(), number), numbers->end());
}

}  // namespace

std::optional<InodeId> CoveringInode(absl::string_view key) {
  if (key.size() < kKeyPrefixBytes + sizeof(InodeId)) return std::nullopt;
  switch (TagOf(key)) {
    case KeyTag::kInode:
    case KeyTag::kDirentByName:
    case KeyTag::kDirentByCookie:
    case KeyTag::kExtent:
    case KeyTag::kXattr:
    case KeyTag::kDenyByFile:
      return InodeOfRow(key);
    default:
      return std::nullopt;
  }
}

bool MayBeLeased(const Transaction& txn, FileSystemId fs) {
  const pb::SnapshotHead head = LoadSnapshotHead(txn, fs);
  const bool is_live = head.hold() == pb::SnapshotHead::NOBODY && head.pin() == 0 &&
                       !head.transferring() && !head.read_only();
  return is_live && !IsSharded(fs) && FindResidence(txn, fs).state() == pb::Residence::SERVING;
}

pb::LeaseBlockRecord LeasesOfBlock(const Transaction& txn, FileSystemId fs, uint64_t block) {
  pb::LeaseBlockRecord leases;
  (void)txn.GetRecord(keys::LeaseBlock(fs, block), &leases);  // none: empty
  return leases;
}

std::optional<pb::LeaseClaimRecord> FindClaim(const Transaction& txn, uint64_t client_id) {
  pb::LeaseClaimRecord claim;
  if (!txn.GetRecord(keys::LeaseClaim(client_id), &claim)) return std::nullopt;
  return claim;
}

std::vector<uint64_t> HoldersOf(const Transaction& txn, FileSystemId fs) {
  const std::string prefix = keys::LeaseHolders(fs);
  std::vector<uint64_t> holders;
  for (const std::string& key : KeysUnder(txn, prefix)) {
    holders.push_back(DecodeU64(key.substr(prefix.size())));
  }
  return holders;
}

LeaseRecall LeaseRecall::OfKey(absl::string_view key) {
  KeyReader reader(key);
  reader.SkipPrefix();
  return {reader.U64(), reader.U64(), static_cast<LeaseKind>(reader.U8()), reader.U64()};
}

std::string LeaseRecall::Key() const {
  return keys::LeaseRecalls(fs, holder) + static_cast<char>(kind) + EncodeU64(id);
}

void NoteLeaseRecall(Transaction& txn, const LeaseRecall& recall, const InodeSet& inodes,
                     uint64_t now_ms) {
  pb::LeaseRecallRecord record;
  const bool is_known = txn.GetRecord(recall.Key(), &record);
  const InodeSet before = DecodeInodeSet(record.inodes());
  if (is_known && (inodes & ~before).none()) return;
  if (!is_known) record.set_since_ms(now_ms);
  if (inodes.any()) record.set_inodes(EncodeInodeSet(before | inodes));
  txn.PutRecord(recall.Key(), record);
  const std::string key = keys::LeaseHolder(recall.fs, recall.holder);
  pb::LeaseHolderRecord holder;
  OPENEFS_CHECK(txn.GetRecord(key, &holder));
  holder.set_recalls(holder.recalls() + 1);
  txn.PutRecord(key, holder);
}

std::optional<LeaseHolder> LeaseHolder::Find(Transaction& txn, FileSystemId fs, uint64_t id) {
  LeaseHolder holder(&txn, fs, id);
  if (!txn.GetRecord(keys::LeaseHolder(fs, id), &holder.record_)) return std::nullopt;
  return holder;
}

InodeSet LeaseHolder::Held(uint64_t block) const {
  const pb::LeaseBlockRecord record = LeasesOfBlock(*txn_, fs_, block);
  const auto own = std::ranges::find(record.leases(), id_, &pb::LeaseBlockRecord::Lease::holder);
  return own == record.leases().end() ? InodeSet() : DecodeInodeSet(own->inodes());
}

bool LeaseHolder::HoldsClient(uint64_t client_id) const {
  return std::ranges::find(record_.clients(), client_id) != record_.clients().end();
}

void LeaseHolder::SetHeld(uint64_t block, const InodeSet& inodes) {
  pb::LeaseBlockRecord record = LeasesOfBlock(*txn_, fs_, block);
  auto& leases = *record.mutable_leases();
  const auto own = std::ranges::find(leases, id_, &pb::LeaseBlockRecord::Lease::holder);
  if (own != leases.end()) leases.erase(own);
  EraseNumber(block, record_.mutable_blocks());
  if (inodes.any()) {
    pb::LeaseBlockRecord::Lease* const lease = leases.Add();
    lease->set_holder(id_);
    lease->set_inodes(EncodeInodeSet(inodes));
    record_.add_blocks(block);
  }
  if (leases.empty()) return txn_->Delete(keys::LeaseBlock(fs_, block));
  txn_->PutRecord(keys::LeaseBlock(fs_, block), record);
}

void LeaseHolder::Grant(uint64_t block, const InodeSet& inodes) {
  const InodeSet held = Held(block);
  if (held.none() && record_.blocks_size() >= kMaxBlocksPerHolder) return;
  if ((inodes & ~held).any()) SetHeld(block, held | inodes);
}

void LeaseHolder::Claim(const pb::ClientClaim& claim) {
  if (!HoldsClient(claim.client_id())) {
    if (record_.clients_size() >= kMaxClientsPerHolder) return;
    if (FindClaim(*txn_, claim.client_id()).has_value()) return;
    record_.add_clients(claim.client_id());
  }
  pb::LeaseClaimRecord record;
  record.set_fs_id(fs_);
  record.set_holder(id_);
  record.set_number(claim.number());
  txn_->PutRecord(keys::LeaseClaim(claim.client_id()), record);
}

void LeaseHolder::Return(uint64_t block, const InodeSet& inodes) {
  const InodeSet held = Held(block);
  if ((held & inodes).none()) return;
  SetHeld(block, held & ~inodes);
  const std::string key = LeaseRecall{fs_, id_, LeaseKind::kBlock, block}.Key();
  pb::LeaseRecallRecord recall;
  if (!txn_->GetRecord(key, &recall)) return;
  const InodeSet left = DecodeInodeSet(recall.inodes()) & ~inodes;
  if (left.none()) return txn_->Delete(key);
  recall.set_inodes(EncodeInodeSet(left));
  txn_->PutRecord(key, recall);
}

void LeaseHolder::ReturnClient(uint64_t client_id) {
  if (!HoldsClient(client_id)) return;
  EraseNumber(client_id, record_.mutable_clients());
  txn_->Delete(keys::LeaseClaim(client_id));
  const std::string recall = LeaseRecall{fs_, id_, LeaseKind::kClient, client_id}.Key();
  if (txn_->Contains(recall)) txn_->Delete(recall);
}

void LeaseHolder::Store(uint64_t sequence) {
  record_.set_sequence(sequence);
  txn_->PutRecord(keys::LeaseHolder(fs_, id_), record_);
}

void LeaseHolder::Remove() {
  const pb::LeaseHolderRecord held = record_;
  for (const uint64_t block : held.blocks()) SetHeld(block, {});
  for (const uint64_t client : held.clients()) txn_->Delete(keys::LeaseClaim(client));
  for (std::string& recall : KeysUnder(*txn_, keys::LeaseRecalls(fs_, id_))) {
    txn_->Delete(std::move(recall));
  }
  txn_->Delete(keys::LeaseHolder(fs_, id_));
}

}  // namespace openefs::metadata
