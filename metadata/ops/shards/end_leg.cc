#include "metadata/ops/shards/end_leg.h"

#include <algorithm>
#include <vector>

#include "common/acl/stored.h"
#include "metadata/ops/namespace/directory.h"
#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/state/foreign_names.h"
#include "metadata/state/quota_trees.h"
#include "metadata/state/rests.h"
#include "metadata/state/shard_table.h"

namespace openefs::metadata {
namespace {

// Functions here return false if the verdict does not fit.

bool TakeName(OperationContext& context, const pb::Loan::Name& name, Inode* directory) {
  pb::DirentRecord entry;
  const bool exists = FindEntry(context.txn, *directory, name.name(), &entry);
  if (entry.SerializeAsString() == name.entry()) return true;
  if (exists) RemoveEntry(context, directory, name.name(), entry);
  if (name.entry().empty()) return true;
  if (CheckName(name.name()) != pb::FS_OK || !ParseRecord(name.entry(), &entry)) return false;
  PutEntry(context, directory, name.name(), entry);
  return true;
}

void TakeOwnerAndMode(const pb::InodeRecord& from, pb::InodeRecord* record) {
  record->set_mode(from.mode());
  record->set_uid(from.uid());
  record->set_gid(from.gid());
  acl::CopyAcls(from, record);
}

// The counts of its entries follow from the names. Times that mean "now" are this group's.
bool TakeDirectory(OperationContext& context, const pb::Loan& loan, const pb::InodeRecord& lent,
                   Inode* directory) {
  pb::InodeRecord& record = directory->record;
  TakeOwnerAndMode(lent, &record);
  *record.mutable_atime() = lent.atime();
  *record.mutable_mtime() = lent.mtime();
  if (context.environment.rules >= kRulesSettableBirthTime) *record.mutable_btime() = lent.btime();
  record.set_parent(lent.parent());
  record.set_name_in_parent(lent.name_in_parent());
  record.set_depth(lent.depth());
  record.set_next_cookie(lent.next_cookie());
  record.set_spread(lent.spread());
  record.set_unlabelled_from(lent.unlabelled_from());
  std::vector<pb::Loan::Name> names(loan.names().begin(), loan.names().end());
  // A new name may have the cookie of one that goes.
  if (context.environment.rules >= kRulesReusedCookies)
    std::ranges::stable_partition(names, [](const auto& name) { return name.entry().empty(); });
  return std::ranges::all_of(names,
                             [&](const auto& name) { return TakeName(context, name, directory); });
}

// The borrower changed nothing that clients see: a quota label, for example.
bool KeepsCtime(const OperationContext& context, const pb::InodeRecord& lent, const Inode& inode) {
  return context.environment.rules >= kRulesLabelsKeepCtime && inode.IsDirectory() &&
         lent.change() == inode.record.change();
}

// Jobs go on with the data of a file that is locked, so only what is about names is taken.
bool TakeChanges(OperationContext& context, const pb::Loan& loan, Inode* inode) {
  pb::InodeRecord lent;
  if (!ParseRecord(loan.record(), &lent)) return false;
  if (!KeepsCtime(context, lent, *inode)) TouchStatus(context.environment, inode);
  inode->record.set_tree(lent.tree());
  if (inode->IsDirectory()) {
    if (!TakeDirectory(context, loan, lent, inode)) return false;
    inode->record.set_change(lent.change());  // as the client was told
    return true;
  }
  inode->record.set_nlink(std::max(inode->record.nlink(), lent.nlink()));
  inode->record.set_named_in(lent.named_in());
  *inode->record.mutable_ctime() = lent.ctime();  // as the client may have been told
  return true;
}

bool Unlink(OperationContext& context, uint64_t remover, Inode* inode) {
  if (inode->record.nlink() == 0 || inode->record.entries() > 0) return false;
  DropLink(context, remover, inode);
  return true;
}

// A file without a name may have been freed meanwhile. No verdict changes such a file.
bool ReleaseInode(OperationContext& context, InodeId id, const pb::Verdict& verdict) {
  Inode inode;
  if (!FindInode(context.txn, context.fs_id, id, &inode)) return true;
  inode.record.clear_intent();
  const auto loan = std::ranges::find(verdict.changes(), id, &pb::Loan::inode);
  if (loan != verdict.changes().end()) {
    TakeForeignNames(context, *loan);
    if (loan->unlinked()) return Unlink(context, loan->unlinked_by(), &inode);
    if (!TakeChanges(context, *loan, &inode)) return false;
  }
  StoreInode(context.txn, &inode);
  return true;
}

bool ReleasePart(OperationContext& context, const pb::Leg& leg, const pb::Verdict& verdict) {
  Inode part;
  pb::InodeRecord whole;
  if (!FindInode(context.txn, context.fs_id, leg.part(), &part) ||
      !ParseRecord(verdict.parts_follow(), &whole))
    return false;
  const bool commits = !verdict.parts_follow().empty();
  if (commits ? verdict.removes_parts() : leg.made_part()) return Unlink(context, 0, &part);
  if (commits) TakeOwnerAndMode(whole, &part.record);
  if (commits) SetLabel(whole.tree(), &part);
  if (verdict.sets_mtime()) *part.record.mutable_mtime() = whole.mtime();
  part.record.clear_intent();
  StoreInode(context.txn, &part);
  return true;
}

void ReleaseMoveLock(OperationContext& context) {
  pb::ShardRecord shard = LoadShard(context.txn, context.fs_id);
  shard.clear_move_lock();
  StoreShard(context.txn, context.fs_id, shard);
}

}  // namespace

pb::FsError EndLegOp::Apply(OperationContext& context, const Request& request,
                            pb::OperationResult*) {
  if (!IsShardInUse(context.txn, context.fs_id)) return pb::FS_STALE;
  const pb::LegId& id = request.id();
  const std::optional<pb::Leg> leg = FindLeg(context.txn, context.fs_id, id);
  if (!leg.has_value()) return pb::FS_OK;
  for (const InodeId inode : leg->inodes()) {
    if (!ReleaseInode(context, inode, request.verdict())) return pb::FS_INVAL;
  }
  if (leg->part() != 0 && !ReleasePart(context, *leg, request.verdict())) return pb::FS_INVAL;
  if (leg->has_move_lock()) ReleaseMoveLock(context);
  BeginRest(context, *leg);
  context.txn.Delete(keys::Leg(context.fs_id, id.transaction(), id.number()));
  if (id.number() > 0) Fence(context.txn, context.fs_id, id.transaction());  // against late copies
  return pb::FS_OK;
}

}  // namespace openefs::metadata
