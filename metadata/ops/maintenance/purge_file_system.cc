#include "metadata/ops/maintenance/purge_file_system.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "common/shards.h"
#include "metadata/ops/namespace/directory.h"
#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/schema/packing.h"
#include "metadata/schema/quotas.h"
#include "metadata/schema/xattrs.h"
#include "metadata/state/budget.h"
#include "metadata/state/file_audit_table.h"
#include "metadata/state/guest_table.h"
#include "metadata/state/leased_opens.h"
#include "metadata/state/meter_table.h"
#include "metadata/state/orphans.h"
#include "metadata/state/shard_table.h"
#include "metadata/state/snapshot_table.h"
#include "metadata/state/state_table.h"
#include "metadata/transfer/revert.h"

namespace openefs::metadata {
namespace {

// A directory on its way to be empty. Removed rows cost a scan nearly as much as others until the
// store has tidied up, so nobody begins at the front again, neither in this entry nor in the next.
struct Emptied {
  Inode inode;
  uint64_t cookie = 0;  // up to here nothing is left
};

Emptied Open(const Transaction& txn, Inode directory) {
  std::string cookie;
  const bool begun = txn.Get(keys::PurgeCursor(directory.fs, directory.id), &cookie);
  return {std::move(directory), begun ? DecodeU64(cookie) : 0};
}

void RememberPlace(Transaction& txn, const Emptied& directory) {
  if (directory.cookie == 0) return;
  txn.Put(keys::PurgeCursor(directory.inode.fs, directory.inode.id), EncodeU64(directory.cookie));
}

bool NextEntry(const Transaction& txn, const Emptied& directory, pb::DirentRecord* entry) {
  const Inode& inode = directory.inode;
  auto it = txn.Scan(keys::DirentByCookie(inode.fs, inode.id, directory.cookie + 1),
                     PrefixEnd(keys::DirentsByCookie(inode.fs, inode.id)));
  return it->Valid() && ParseRecord(it->Value(), entry);
}

void Unlink(OperationContext& context, Emptied* directory, const pb::DirentRecord& entry,
            Inode* child) {
  RemoveEntry(context, &directory->inode, entry.name(), entry);
  DropLink(context, child);
  StoreInode(context.txn, &directory->inode);
  directory->cookie = entry.cookie();
}

// The empty directory goes; its parent is next.
Emptied RemoveEmpty(OperationContext& context, Emptied directory) {
  Inode& inode = directory.inode;
  context.txn.Delete(keys::PurgeCursor(inode.fs, inode.id));
  Emptied parent = Open(context.txn, MustLoad(context.txn, inode.fs, inode.record.parent()));
  pb::DirentRecord entry;
  OPENEFS_CHECK(FindEntry(context.txn, parent.inode, inode.record.name_in_parent(), &entry));
  entry.set_name(inode.record.name_in_parent());
  Unlink(context, &parent, entry, &inode);
  return parent;
}

// True: nothing has a name any more. Goes down to a directory without directories, and up again
// when it is empty.
bool RemoveNames(OperationContext& context, const Inode& root) {
  Emptied directory = Open(context.txn, root);
  while (!MustPause(context)) {
    pb::DirentRecord entry;
    if (!NextEntry(context.txn, directory, &entry)) {
      if (directory.inode.record.entries() > 0) {  // a name took the place of one before the cursor
        directory.cookie = 0;
        continue;
      }
      if (directory.inode.id == kRootInode) return true;
      directory = RemoveEmpty(context, std::move(directory));
      continue;
    }
    Inode child = MustLoad(context.txn, root.fs, entry.inode());
    if (child.IsDirectory()) {
      RememberPlace(context.txn, directory);
      directory = Open(context.txn, std::move(child));
    } else {
      Unlink(context, &directory, entry, &child);
    }
  }
  RememberPlace(context.txn, directory);
  return false;
}

// True: no file without a name is held open any more.
bool CloseOrphans(OperationContext& context, FileSystemId fs) {
  const std::string end = PrefixEnd(keys::Prefix(fs, KeyTag::kStateByFile));
  std::string next = keys::Prefix(fs, KeyTag::kStateByFile);
  while (!MustPause(context)) {
    auto it = context.txn.Scan(next, end);
    if (!it->Valid()) return true;
    next = std::string(it->Key());
    KeyReader key(it->Key());
    key.SkipPrefix();
    (void)key.U64();  // inode
    HeldState state;
    state.id = key.U64();
    OPENEFS_CHECK(context.txn.GetRecord(keys::State(state.id), &state.record));
    if (state.record.kind() == pb::StateRecord::LOCK) {
      RemoveLockState(context, state);
    } else if (!RemoveOpen(context, state, OpenEnd::kClosed)) {
      return false;
    }
  }
  return false;
}

bool HasExtentsToFree(const Transaction& txn, FileSystemId fs) {
  const std::string queue = keys::Purge(fs, 0);
  return txn.Scan(queue, keys::Purge(fs, ~uint64_t{0}))->Valid();
}

// True: the rows of its life cycle and of its meter are gone.
bool EndMetering(OperationContext& context, FileSystemId fs) {
  if (context.environment.rules < kRulesMetering) return true;
  context.txn.Delete(keys::Lifecycle(fs));
  return RemoveMeter(context.txn, fs, context.environment.WallMs());
}

bool EndPacking(OperationContext& context, FileSystemId fs) {
  return context.environment.rules < kRulesPacking || RemovePackQueue(context.txn, fs);
}

// True: all rows of quotas are gone. The root's accounts go last, in the entry that removes it.
bool RemoveQuotas(OperationContext& context, FileSystemId fs) {
  constexpr size_t kQuotasPerEntry = 256;
  if (context.environment.rules < kRulesQuotas) return true;
  const auto quotas = KeysUnder(context.txn, keys::Prefix(fs, KeyTag::kQuota), kQuotasPerEntry);
  for (const absl::string_view key : quotas)
    StoreQuota(context.txn, fs, ReadQuotaId(KeyReader(key.substr(kKeyPrefixBytes))), {});
  if (quotas.size() == kQuotasPerEntry) return false;
  for (const KeyTag tag : {KeyTag::kQuotaUsage, KeyTag::kUnlabelled, KeyTag::kQuotaHead}) {
    for (std::string& key : KeysUnder(context.txn, keys::Prefix(fs, tag)))
      context.txn.Delete(std::move(key));
  }
  return true;
}

// What is left of a file system without files: the root directory and the counters.
void RemoveRoot(Transaction& txn, FileSystemId fs) {
  txn.Delete(keys::Inode(fs, kRootInode));
  txn.Delete(keys::Usage(fs));
  RemoveSnapshotHead(txn, fs);
  if (txn.Peek(keys::TransferState(fs)) != nullptr) txn.Delete(keys::TransferState(fs));
  if (IsSharded(fs)) txn.Delete(keys::Shard(fs));
  txn.Delete(keys::PurgeCursor(fs, kRootInode));
  const std::string prefix = keys::Prefix(fs, KeyTag::kInodeCounter);
  std::vector<std::string> counters = KeysUnder(txn, prefix);
  for (std::string& counter : counters) txn.Delete(std::move(counter));
}

// True: `visit` has seen every row with that tag, in this entry or an earlier one.
bool VisitRows(OperationContext& context, FileSystemId fs, KeyTag tag, pb::ShardRecord* shard,
               absl::FunctionRef<void(const std::string&)> visit) {
  constexpr size_t kKeysRead = 256;
  const std::string prefix = keys::Prefix(fs, tag);
  while (true) {  // ends: every turn passes rows
    const std::string begin =
        shard->purged_to().starts_with(prefix) ? shard->purged_to() + '\0' : prefix;
    const std::vector<std::string> rows =
        FirstKeys(context.txn, begin, PrefixEnd(prefix), kKeysRead);
    if (rows.empty()) return true;
    for (const std::string& row : rows) {
      if (MustPause(context)) return false;
      visit(row);
      shard->set_purged_to(row);
    }
  }
}

// Its names may be in other shards, which remove them by themselves.
void DropAllLinks(OperationContext& context, FileSystemId fs, const std::string& key) {
  Inode inode = MustLoad(context.txn, fs, DecodeU64(key.substr(kKeyPrefixBytes)));
  if (inode.record.nlink() == 0) return;
  inode.record.set_nlink(1);
  inode.record.clear_entries();
  DropLink(context, &inode);
}

// A shard holds pieces of the tree, so it is emptied in the order of its keys. It serves no client
// from the first entry on. True: only files without a name are left.
bool EmptyShard(OperationContext& context, FileSystemId fs) {
  pb::ShardRecord shard = LoadShard(context.txn, fs);
  shard.set_purging(true);
  const auto remove = [&](const std::string& key) {
    TagOf(key) == KeyTag::kInode ? DropAllLinks(context, fs, key) : context.txn.Delete(key);
  };
  constexpr KeyTag kTags[] = {KeyTag::kInode,      KeyTag::kDirentByName, KeyTag::kDirentByCookie,
                              KeyTag::kLeg,        KeyTag::kFence,        KeyTag::kEnded,
                              KeyTag::kForeignName};
  const bool done = std::ranges::all_of(kTags, [&](KeyTag tag) {
    // Even a scan that finds nothing counts among the entry's rows, and older builds make none.
    if (tag == KeyTag::kForeignName && context.environment.rules < kRulesForeignNames) return true;
    return shard.purged_to() >= PrefixEnd(keys::Prefix(fs, tag)) ||
           VisitRows(context, fs, tag, &shard, remove);
  });
  StoreShard(context.txn, fs, shard);
  return done && RemoveGuests(context, fs);
}

}  // namespace

pb::FsError PurgeFileSystemOp::Apply(OperationContext& context, const Request& request,
                                     pb::OperationResult* result) {
  Inode root;
  const FileSystemId fs = request.fs_id();
  const bool snapshots_are_gone = PurgeAllSnapshots(context, fs);
  if (!(IsSharded(fs) ? IsFormatted(context.txn, fs)
                      : FindInode(context.txn, fs, kRootInode, &root))) {
    result->mutable_purge()->set_more(false);
    return pb::FS_OK;
  }
  if (context.environment.rules >= kRulesFreePurge) {
    EndMeter(context.txn, fs, context.environment.WallMs());
  }
  if (context.environment.rules >= kRulesLocalOpens) context.txn.Delete(keys::Doubts(fs));
  const bool done = snapshots_are_gone && DiscardTransferredRows(context, fs) &&
                    (IsSharded(fs) ? EmptyShard(context, fs) : RemoveNames(context, root)) &&
                    CloseOrphans(context, fs) && FreeKeptOrphansOf(context, fs) &&
                    !HasExtentsToFree(context.txn, fs) && EndMetering(context, fs) &&
                    PurgeFileAudit(context, fs) && ForgetLostOpens(context, fs) &&
                    EndPacking(context, fs) && RemoveQuotas(context, fs);
  if (done) DeleteXattrs(context.txn, fs, kRootInode, root.record);
  if (done) RemoveRoot(context.txn, fs);
  result->mutable_purge()->set_more(!done);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
