#include "metadata/state/doubts.h"

#include <algorithm>
#include <optional>
#include <string>

#include "absl/strings/match.h"
#include "common/acl/stored.h"
#include "common/shards.h"
#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/state/client_table.h"

namespace openefs::metadata {
namespace {

// Each expiry can add those of a whole block. The oldest go first.
constexpr int kMostFormerPermissions = 4 * kInodesPerBlock;

bool HasDoubts(const OperationContext& context) {
  return context.environment.rules >= kRulesLocalOpens;
}

uint64_t CountDoubts(const Transaction& txn, FileSystemId fs) {
  std::string count;
  return txn.Get(keys::Doubts(fs), &count) ? DecodeU64(count) : 0;
}

void SetDoubts(Transaction& txn, FileSystemId fs, uint64_t count) {
  count == 0 ? txn.Delete(keys::Doubts(fs)) : txn.Put(keys::Doubts(fs), EncodeU64(count));
}

// Empty: the block has no row, or its time is over.
pb::LostOpensRecord LostOpensOfBlock(const OperationContext& context, FileSystemId fs,
                                     uint64_t block) {
  pb::LostOpensRecord lost;
  (void)context.txn.GetRecord(keys::LostOpens(fs, block), &lost);
  return context.environment.WallMs() < lost.until_ms() ? lost : pb::LostOpensRecord();
}

// Of the file's block. Nothing: no client in doubt can have the file open.
std::optional<pb::LostOpensRecord> FindLostOpens(const OperationContext& context,
                                                 const pb::FileRef& file) {
  if (!HasDoubts(context) || IsSharded(file.fs_id()) || file.snapshot() != 0) return std::nullopt;
  if (CountDoubts(context.txn, file.fs_id()) == 0) return std::nullopt;
  pb::LostOpensRecord lost = LostOpensOfBlock(context, file.fs_id(), BlockOf(file.inode()));
  if (!DecodeInodeSet(lost.inodes())[PlaceInBlock(file.inode())]) return std::nullopt;
  return lost;
}

}  // namespace

// The implementation is a domain, which distributions may change, and a name.
bool KnowsHowToReclaim(const OperationContext& context, const pb::ClientRecord& client) {
  const std::string& implementation = client.implementation();
  const bool is_known = absl::StrContains(implementation, " Linux ") ||
                        absl::EndsWith(implementation, kLoadGeneratorName);
  return HasDoubts(context) && is_known && client.reclaim_complete() && client.fs_id() != 0 &&
         !IsSharded(client.fs_id());
}

bool MayBeAskedToReclaim(const OperationContext& context, const pb::ClientRecord& client) {
  const std::string locks = keys::StatesOfOwners(client.client_id(), pb::StateRecord::LOCK);
  return KnowsHowToReclaim(context, client) && !IsInDoubt(context, client) &&
         !context.txn.Scan(locks, PrefixEnd(locks))->Valid();
}

void BeginDoubts(OperationContext& context, FileSystemId fs, const LeaseHolder& holder) {
  Transaction& txn = context.txn;
  if (!HasDoubts(context) || !txn.Contains(keys::Inode(fs, kRootInode))) return;
  const uint64_t until_ms = context.environment.WallMs() + kDoubtMs;
  const uint64_t before = CountDoubts(txn, fs);
  uint64_t added = 0;
  bool has_doubted = false;
  for (const uint64_t id : holder.record().clients()) {
    std::optional<pb::ClientRecord> client = FindClient(txn, id);
    if (!client.has_value() || !MayBeAskedToReclaim(context, *client)) continue;
    added += client->has_doubt() ? 0 : 1;
    has_doubted = true;
    client->clear_doubt();
    client->mutable_doubt()->set_until_ms(until_ms);
    PutClient(txn, *client);
  }
  if (!has_doubted) return;
  SetDoubts(txn, fs, before + added);
  for (const uint64_t block : holder.record().blocks()) {
    auto lost = before == 0 ? pb::LostOpensRecord() : LostOpensOfBlock(context, fs, block);
    const InodeSet held = holder.Held(block);
    lost.set_inodes(EncodeInodeSet(DecodeInodeSet(lost.inodes()) | held));
    lost.set_unchanged(EncodeInodeSet(DecodeInodeSet(lost.unchanged()) | held));
    lost.set_until_ms(until_ms);
    txn.PutRecord(keys::LostOpens(fs, block), lost);
  }
}

void EndDoubt(Transaction& txn, pb::ClientRecord* client) {
  if (!client->has_doubt()) return;
  client->clear_doubt();
  SetDoubts(txn, client->fs_id(), std::max<uint64_t>(CountDoubts(txn, client->fs_id()), 1) - 1);
}

bool IsInDoubt(const OperationContext& context, const pb::ClientRecord& client) {
  return context.environment.WallMs() < client.doubt().until_ms();
}

bool IsInDoubt(const OperationContext& context) {
  if (!HasDoubts(context) || context.client_id == 0 || context.counts_owners) return false;
  const std::optional<pb::ClientRecord> client = FindClient(context.txn, context.client_id);
  return client.has_value() && IsInDoubt(context, *client);
}

bool MayBeOpenInDoubt(const OperationContext& context, const pb::FileRef& file) {
  return FindLostOpens(context, file).has_value();
}

void RememberPermissions(OperationContext& context, const Inode& inode) {
  if (!inode.IsRegular()) return;
  std::optional<pb::LostOpensRecord> lost = FindLostOpens(context, inode.Ref());
  if (!lost.has_value()) return;
  InodeSet unchanged = DecodeInodeSet(lost->unchanged());
  if (!unchanged[PlaceInBlock(inode.id)]) return;
  lost->set_unchanged(EncodeInodeSet(unchanged.reset(PlaceInBlock(inode.id))));
  if (lost->former_size() == kMostFormerPermissions) lost->mutable_former()->DeleteSubrange(0, 1);
  pb::LostOpensRecord::Permissions& former = *lost->add_former();
  former.set_inode(inode.id);
  former.set_mode(inode.record.mode());
  former.set_uid(inode.record.uid());
  former.set_gid(inode.record.gid());
  acl::CopyAccessAcl(inode.record, &former);
  context.txn.PutRecord(keys::LostOpens(inode.fs, BlockOf(inode.id)), *lost);
}

std::vector<pb::LostOpensRecord::Permissions> FormerPermissions(const OperationContext& context,
                                                                const pb::FileRef& file) {
  const pb::LostOpensRecord lost = FindLostOpens(context, file).value_or(pb::LostOpensRecord());
  std::vector<pb::LostOpensRecord::Permissions> found;
  for (const pb::LostOpensRecord::Permissions& former : lost.former()) {
    if (former.inode() == file.inode()) found.push_back(former);
  }
  return found;
}

}  // namespace openefs::metadata
