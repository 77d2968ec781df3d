#include "metadata/state/quota_trees.h"

#include <optional>

#include "common/quota_amount.h"
#include "metadata/state/default_quotas.h"

namespace openefs::metadata {
namespace {

// Nested quotas that are all being counted or deleted at once.
constexpr int kMaxUnsettledTrees = 8;

// Nothing: the quota is gone. A hard link may have kept its label.
std::optional<InodeId> SettledTree(const Transaction& txn, FileSystemId fs, InodeId tree) {
  for (int i = 0; tree != 0 && i < kMaxUnsettledTrees; ++i) {
    const pb::QuotaRecord quota = LoadQuota(txn, fs, MakeQuotaId(pb::QuotaId::DIRECTORY, tree));
    if (quota.version() == 0) return std::nullopt;
    if (quota.state() == pb::QuotaRecord::ACTIVE) break;
    tree = quota.outer_tree();
  }
  return tree;
}

}  // namespace

void SetLabel(InodeId tree, Inode* inode) {
  if (inode->record.tree() == tree) return;
  inode->record.set_tree(tree);
  if (inode->IsDirectory()) inode->record.set_unlabelled_from(inode->record.entries() > 0 ? 1 : 0);
}

void LabelMovedEntry(uint64_t cookie, Inode* directory, Inode* entry) {
  if (!NeedsLabel(*directory, *entry)) return;
  pb::InodeRecord& record = directory->record;
  if (!entry->IsDirectory()) return SetLabel(record.tree(), entry);
  // A directory may have stripes in other shards, so it is left to the job.
  if (cookie == 0) cookie = CookieOfNewEntry(*directory);
  if (record.unlabelled_from() == 0 || cookie < record.unlabelled_from())
    record.set_unlabelled_from(cookie);
}

pb::FsError CheckSameTree(const OperationContext& context, const Inode& a, const Inode& b) {
  if (AwaitsFirstQuota(context, b)) return pb::FS_XDEV;
  if (a.record.tree() == b.record.tree()) return pb::FS_OK;
  const FileSystemId fs = context.visit != nullptr ? context.fs_id : a.fs;
  const std::optional<InodeId> of_a = SettledTree(context.txn, fs, a.record.tree());
  const std::optional<InodeId> of_b = SettledTree(context.txn, fs, b.record.tree());
  return of_a.has_value() && of_b.has_value() && of_a != of_b ? pb::FS_XDEV : pb::FS_OK;
}

}  // namespace openefs::metadata
