#include "metadata/state/share.h"

#include <algorithm>
#include <vector>

#include "common/check.h"
#include "common/snapshots.h"
#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/state/budget.h"
#include "metadata/state/client_table.h"
#include "metadata/state/limits.h"
#include "metadata/state/lock_table.h"
#include "proto/records.pb.h"

namespace openefs::metadata {
namespace {

struct Opens {
  std::vector<pb::StateRecord> records;
  bool all = true;
};

Opens OpensUnder(const Transaction& txn, const std::string& prefix, uint64_t limit) {
  Opens opens;
  for (auto it = txn.Scan(prefix, PrefixEnd(prefix)); it->Valid(); it->Next()) {
    opens.all = opens.records.size() < limit;
    if (!opens.all) break;
    absl::string_view key = it->Key();
    key.remove_prefix(prefix.size());
    pb::StateRecord& open = opens.records.emplace_back();
    OPENEFS_CHECK(txn.GetRecord(keys::State(DecodeU64(key)), &open));
  }
  return opens;
}

// Those that deny something: kMaxOpensBesideDenial and one at most, because whoever denies has
// looked at all opens of the file.
Opens Denying(const Transaction& txn, const pb::FileRef& file) {
  return OpensUnder(txn, keys::DeniesOfFile(file.fs_id(), FileIdOf(file)), UINT64_MAX);
}

// Whoever denies nothing is in conflict only with opens that deny something, and those are few.
Opens Candidates(const OperationContext& context, const pb::FileRef& file, uint32_t share_deny) {
  if (share_deny == 0) return Denying(context.txn, file);
  return OpensUnder(context.txn, keys::StatesOfFile(file.fs_id(), FileIdOf(file)),
                    Bounded(context.environment, kMaxOpensBesideDenial));
}

}  // namespace

bool FindDenial(const OperationContext& context, const pb::FileRef& file, uint32_t access,
                const pb::StateRecord* own) {
  for (const pb::StateRecord& open : Denying(context.txn, file).records) {
    if (own != nullptr && open.client_id() == own->client_id() && open.owner() == own->owner())
      continue;
    if ((open.share_deny() & access) == 0 || IsLapsed(context, open.client_id())) continue;
    if (!IsGone(context.txn, open.client_id())) return true;
  }
  return false;
}

pb::FsError CheckShares(OperationContext& context, const pb::FileRef& file, uint32_t share_access,
                        uint32_t share_deny, const std::string& own_owner) {
  const Opens opens = Candidates(context, file, share_deny);
  if (!opens.all) return pb::FS_SHARE_DENIED;
  RangeRemover ranges(&context);
  bool yielded = false;
  for (const pb::StateRecord& open : opens.records) {
    const bool own = open.client_id() == context.client_id && open.owner() == own_owner;
    // RFC 7530 16.16.5: in NFSv4.0 an owner's own opens count as well.
    if (own && !context.counts_owners) continue;
    const bool conflict =
        (open.share_deny() & share_access) != 0 || (open.share_access() & share_deny) != 0;
    if (!conflict || IsGone(context.txn, open.client_id())) continue;
    if (yielded && MustPause(context)) return GoOnLater(context);
    yielded = YieldIfLapsed(context, open.client_id(), &ranges);
    if (!yielded) return pb::FS_SHARE_DENIED;
  }
  return pb::FS_OK;
}

bool IsOnlyRead(const OperationContext& context, const pb::FileRef& file) {
  const Opens opens = OpensUnder(context.txn, keys::StatesOfFile(file.fs_id(), FileIdOf(file)),
                                 kMaxOpensBesideDenial);
  return opens.all &&
         std::all_of(opens.records.begin(), opens.records.end(), [&](const auto& open) {
           // A lock for writing outlasts a downgrade of its open.
           const bool may_lock =
               open.lock_states() > 0 && context.environment.rules >= kRulesNoDelegationBesideLocks;
           const bool only_reads =
               open.share_access() == kShareRead && open.share_deny() == 0 && !may_lock;
           return only_reads || IsGone(context.txn, open.client_id());
         });
}

bool YieldIfLapsed(OperationContext& context, uint64_t client_id, RangeRemover* ranges) {
  if (client_id == context.client_id || !IsLapsed(context, client_id)) return false;
  RemoveClient(context, client_id, ranges);
  return true;
}

bool IsLapsed(const OperationContext& context, uint64_t client_id) {
  const auto* lapsed = context.environment.lapsed_clients;
  return lapsed != nullptr && lapsed->contains(client_id);
}

}  // namespace openefs::metadata
