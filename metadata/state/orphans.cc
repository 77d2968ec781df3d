#include "metadata/state/orphans.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "common/shards.h"
#include "metadata/rules.h"
#include "metadata/schema/invariants.h"
#include "metadata/schema/keys.h"
#include "metadata/schema/snapshots.h"
#include "metadata/state/budget.h"
#include "metadata/state/client_instance.h"
#include "metadata/state/client_table.h"
#include "metadata/state/doubts.h"
#include "metadata/state/leased_opens.h"
#include "metadata/state/open_files.h"
#include "metadata/state/residence.h"

namespace openefs::metadata {
namespace {

// An orphan that is kept until then is due by every clock.
constexpr uint64_t kLongAgoMs = 1;

bool KeepsOrphans(const OperationContext& context) {
  return context.environment.rules >= kRulesKeptOrphans;
}

bool HidesOrphans(const OperationContext& context) {
  return context.environment.rules >= kRulesStaleOrphans;
}

bool AwaitsRemover(const Transaction& txn, const Inode& inode) {
  return inode.record.has_remover() && OrphanKeptUntilMs(txn, inode) != 0;
}

// The remover has another client id after it has lost its state.
bool IsKeptFor(const Transaction& txn, const Inode& inode, uint64_t client_id) {
  if (!AwaitsRemover(txn, inode)) return false;
  const std::optional<pb::ClientRecord> client = FindClient(txn, client_id);
  return client.has_value() && InstanceOf(*client) == inode.record.remover().instance();
}

// Until when an orphan is kept for who lost it; 0: for nobody.
uint64_t KeptUntilMs(const Transaction& txn, const Inode& inode) {
  std::string until;
  const bool kept = txn.Get(keys::Orphan(inode.fs, inode.id), &until) && !until.empty();
  return kept ? DecodeU64(until) : 0;
}

// From then on the last CLOSE frees it.
void ForgetTime(Transaction& txn, const Inode& inode) {
  const uint64_t until_ms = KeptUntilMs(txn, inode);
  if (until_ms == 0) return;
  txn.Delete(keys::KeptOrphan(until_ms, inode.fs, inode.id));
  txn.Put(keys::Orphan(inode.fs, inode.id), "");
}

void KeepUntil(Transaction& txn, const Inode& inode, uint64_t until_ms) {
  txn.Put(keys::Orphan(inode.fs, inode.id), EncodeU64(until_ms));
  txn.Put(keys::KeptOrphan(until_ms, inode.fs, inode.id), "");
}

// Of a file without a name or a known open. It is freed as soon as no client in doubt can have
// it open. False: none can now.
bool KeepForDoubts(OperationContext& context, Inode* inode) {
  if (!inode->IsRegular() || !MayBeOpenInDoubt(context, inode->Ref())) return false;
  inode->record.set_kept(true);
  RunIsolated(context.txn, [&] { StoreInode(context.txn, inode); });
  KeepUntil(context.txn, *inode, kLongAgoMs);
  return true;
}

void FreeOrphan(OperationContext& context, Inode* inode) {
  if (KeepsOrphans(context)) ForgetTime(context.txn, *inode);
  context.txn.Delete(keys::Orphan(inode->fs, inode->id));
  DeleteInode(context, inode);
}

// Of a key of kKeptOrphan.
bool MayBeFreed(const OperationContext& context, absl::string_view row) {
  KeyReader key(row);
  key.SkipPrefix();
  (void)key.U64();  // the time
  const FileSystemId fs = key.U64();
  pb::FileRef file;
  file.set_fs_id(fs);
  file.set_inode(key.U64());
  return Serves(context, fs) && !IsPinned(context.txn, fs) && !MayBeOpenInDoubt(context, file);
}

// False also for a file in a snapshot, and for one that a transfer has removed while it was open.
bool LoadOrphan(const Transaction& txn, const pb::FileRef& file, Inode* inode) {
  return file.snapshot() == 0 && FindInode(txn, file.fs_id(), file.inode(), inode) &&
         inode->record.nlink() == 0;
}

// Where a scan of kKeptOrphan goes on. A replica may have any number that are due and stay.
std::string BehindOrphans(const Transaction& txn, const std::string& row) {
  KeyReader key(row);
  key.SkipPrefix();
  const uint64_t until_ms = key.U64();
  const FileSystemId fs = key.U64();
  return IsPinned(txn, fs) ? keys::KeptOrphan(until_ms, fs, UINT64_MAX) : row + '\0';
}

// Of how many orphans the keys are read at once.
constexpr size_t kOrphansRead = 256;

// Frees what is behind each of these keys. False: it has to pause.
template <typename InodeOf>
bool FreeAll(OperationContext& context, const std::vector<std::string>& rows, InodeOf inode_of) {
  for (const std::string& row : rows) {
    if (MustPause(context)) return false;
    KeyReader key(row);
    key.SkipPrefix();
    Inode inode = inode_of(key);
    ForgetTime(context.txn, inode);
    if (!FileHasOpens(context.txn, inode.Ref())) FreeOrphan(context, &inode);
  }
  return true;
}

}  // namespace

bool IsStaleOrphan(const OperationContext& context, const Inode& inode, OrphanUse use) {
  // The shard that lends an inode has checked it.
  if (inode.record.nlink() > 0 || inode.loan != nullptr || !HidesOrphans(context)) return false;
  if (context.is_leased_read) return true;  // the front-end asks again, in its client's name
  const uint64_t client = context.client_id != 0 ? context.client_id : context.reading_client_id;
  // Most requests of NFSv4.0 name no client. It opens files by name only.
  if (client == 0 || context.counts_owners) return !FileHasOpens(context.txn, inode.Ref());
  if (IsKeptFor(context.txn, inode, client)) return false;
  if (use == OrphanUse::kOpen && inode.record.remover().client_id() != client) return true;
  return !ClientHasOpen(context.txn, client, inode.Ref());
}

pb::FsError ErrorOfStaleOrphan(const OperationContext& context, const Inode& inode) {
  if (!MayBeOpenInDoubt(context, inode.Ref()) || !IsInDoubt(context)) return pb::FS_STALE;
  const auto reclaims = [](const pb::Operation& operation) { return operation.open().reclaim(); };
  return std::ranges::any_of(context.segment->operations(), reclaims) ? pb::FS_OK : pb::FS_DELAY;
}

bool MakeOrphan(OperationContext& context, uint64_t remover, Inode* inode) {
  Transaction& txn = context.txn;
  const pb::FileRef file = inode->Ref();
  const bool is_kept = MayBeOpenByDelegation(context, *inode) ||
                       (inode->IsRegular() && MayHaveLostOpens(context, file));
  if (!is_kept && !FileHasOpens(txn, file)) return KeepForDoubts(context, inode);
  if (IsShardedClient(remover)) remover = ClientInShard(remover, ShardNumber(inode->fs));
  if (HidesOrphans(context) && ClientHasOpen(txn, remover, file)) {
    if (const std::optional<pb::ClientRecord> client = FindClient(txn, remover)) {
      inode->record.mutable_remover()->set_client_id(remover);
      inode->record.mutable_remover()->set_instance(InstanceOf(*client));
    }
  }
  txn.Put(keys::Orphan(inode->fs, inode->id), "");
  StoreInode(txn, inode);
  if (is_kept) KeepOrphan(context, file);
  return true;
}

void ReleaseOrphan(OperationContext& context, const pb::FileRef& file) {
  Inode inode;
  if (!LoadOrphan(context.txn, file, &inode) || FileHasOpens(context.txn, file)) return;
  if (context.environment.step != nullptr) {
    context.environment.step->needs_log = true;
    return;
  }
  if (HidesOrphans(context) && OrphanKeptUntilMs(context.txn, inode) != 0) {
    inode.record.set_kept(true);  // which takes it out of its quotas
    RunIsolated(context.txn, [&] { StoreInode(context.txn, &inode); });
  }
  if (KeepsOrphans(context) && KeptUntilMs(context.txn, inode) != 0) return;
  if (KeepForDoubts(context, &inode)) return;
  if (IsPinned(context.txn, inode.fs)) return KeepUntil(context.txn, inode, kLongAgoMs);
  // A damaged file must not keep its open, or its client, from ending.
  if (!RunIsolated(context.txn, [&] { FreeOrphan(context, &inode); }))
    KeepUntil(context.txn, inode, kLongAgoMs);
}

void LoseOrphan(OperationContext& context, const pb::FileRef& file, uint64_t client_id) {
  if (!HidesOrphans(context)) return KeepOrphan(context, file);
  Inode inode;
  if (!LoadOrphan(context.txn, file, &inode)) return;
  if (inode.record.remover().client_id() == client_id) KeepOrphan(context, file);
  ReleaseOrphan(context, file);
}

void KeepOrphan(OperationContext& context, const pb::FileRef& file) {
  if (!KeepsOrphans(context)) return ReleaseOrphan(context, file);
  Inode inode;
  if (!LoadOrphan(context.txn, file, &inode)) return;
  ForgetTime(context.txn, inode);
  KeepUntil(context.txn, inode, context.environment.WallMs() + kKeepOrphansMs);
}

bool MayBeOpenByDelegation(const OperationContext& context, const Inode& inode) {
  const uint64_t revoked_ms = inode.record.revoked_ms();
  return !HidesOrphans(context) && revoked_ms != 0 &&
         context.environment.WallMs() < revoked_ms + kKeepOrphansMs;
}

void ReopenOrphan(OperationContext& context, const Inode& inode) {
  // An entry that frees the file may be under way.
  StepEnvironment* step = context.environment.step;
  if (step != nullptr && inode.record.nlink() == 0) step->runs_alone = true;
  // `inode` may be that of a pinned snapshot, which cannot be stored.
  if (Inode live;
      AwaitsRemover(context.txn, inode) && LoadOrphan(context.txn, inode.Ref(), &live)) {
    ForgetTime(context.txn, live);
    live.record.clear_kept();
    live.record.mutable_remover()->set_client_id(context.client_id);
    StoreInode(context.txn, &live);
  }
  if (context.environment.rules >= kRulesWholeDay) return;
  if (inode.record.nlink() == 0 && KeepsOrphans(context)) ForgetTime(context.txn, inode);
}

void ReclaimOrphan(OperationContext& context, const Inode& inode) {
  Inode live;
  if (!LoadOrphan(context.txn, inode.Ref(), &live)) return;
  if (context.environment.step != nullptr) context.environment.step->needs_log = true;
  if (!AwaitsRemover(context.txn, live)) ForgetTime(context.txn, live);
  live.record.clear_kept();
  StoreInode(context.txn, &live);
}

uint64_t OrphanKeptUntilMs(const Transaction& txn, const Inode& inode) {
  const uint64_t until_ms = KeptUntilMs(txn, inode);
  return until_ms == kLongAgoMs ? 0 : until_ms;
}

void AdoptOrphan(Transaction& txn, const Inode& inode) { KeepUntil(txn, inode, kLongAgoMs); }

void ForgetOrphan(Transaction& txn, const Inode& inode) {
  ForgetTime(txn, inode);
  txn.Delete(keys::Orphan(inode.fs, inode.id));
}

bool FreeKeptOrphans(OperationContext& context, bool needs_space) {
  if (!KeepsOrphans(context)) return true;
  const uint64_t early_ms =
      needs_space && HidesOrphans(context) ? kKeepOrphansMs - kKeepOrphansBrieflyMs : 0;
  const std::string end = keys::KeptOrphan(context.environment.WallMs() + early_ms + 1, 0, 0);
  // Each look begins behind the last one: it does not pass again over what has gone.
  std::string from = keys::Prefix(keys::kClusterWide, KeyTag::kKeptOrphan);
  while (true) {  // ends: every turn passes rows
    std::vector<std::string> due = FirstKeys(context.txn, from, end, kOrphansRead);
    if (due.empty()) return true;
    from = BehindOrphans(context.txn, due.back());
    std::erase_if(due, [&](const std::string& row) { return !MayBeFreed(context, row); });
    // The orphans behind so many wait until that migration or doubt has ended, and nothing else
    // does.
    if (due.empty() && MustPause(context)) return true;
    const auto inode_of = [&context](KeyReader& key) {
      (void)key.U64();  // the time
      const FileSystemId fs = key.U64();
      return MustLoad(context.txn, fs, key.U64());
    };
    for (const std::string& row : due) {
      bool must_pause = false;
      RunIsolated(context.txn, [&] { must_pause = !FreeAll(context, {row}, inode_of); });
      if (must_pause) return false;
    }
  }
}

bool FreeKeptOrphansOf(OperationContext& context, FileSystemId fs) {
  if (!KeepsOrphans(context)) return true;
  const std::string prefix = keys::Prefix(fs, KeyTag::kOrphan);
  std::string from = prefix;
  while (true) {
    const std::vector<std::string> found =
        FirstKeys(context.txn, from, PrefixEnd(prefix), kOrphansRead);
    if (found.empty()) return true;
    const auto inode_of = [&](KeyReader& key) { return MustLoad(context.txn, fs, key.U64()); };
    if (!FreeAll(context, found, inode_of)) return false;
    from = found.back() + '\0';
  }
}

}  // namespace openefs::metadata
