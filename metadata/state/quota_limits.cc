#include "metadata/state/quota_limits.h"

#include "common/quota_amount.h"
#include "metadata/schema/quotas.h"
#include "metadata/state/shard_visit.h"

namespace openefs::metadata {
namespace {

pb::FsError CheckQuotas(OperationContext& context, const Inode& inode,
                        const pb::QuotaAmount& growth) {
  if (!AnyPositive(growth)) return pb::FS_OK;
  const Transaction& txn = context.txn;
  const Transaction::Exemption exemption(txn);
  for (const pb::QuotaId& id : AccountsOf(LoadQuotaHead(txn, inode.fs), inode.id, inode.charged)) {
    const pb::QuotaRecord record = LoadQuota(txn, inode.fs, id);
    const pb::QuotaAmount limited = Masked(growth, record.limit());
    if (!AnyPositive(limited)) continue;
    const pb::QuotaAccount account = LoadAccount(txn, inode.fs, id, record);
    const pb::QuotaAmount excess =
        IsSharded(inode.fs) ? OverdraftOf(account) : Minus(account.used(), record.limit());
    if (!account.expired() && !AnyPositive(Masked(excess, limited))) continue;
    if (context.visit != nullptr) context.visit->exceeded_quota.emplace(id, SpentBy(account));
    return pb::FS_DQUOT;
  }
  return pb::FS_OK;
}

}  // namespace

pb::FsError StoreWithinQuotas(OperationContext& context, Inode* inode) {
  const int64_t before = inode->charged.bytes;
  StoreInode(context.txn, inode);
  return CheckQuotas(context, *inode, MakeAmount(inode->charged.bytes - before, 0));
}

pb::FsError CheckQuotasOfNewInode(OperationContext& context, const Inode& inode) {
  return CheckQuotas(context, inode, MakeAmount(inode.charged.bytes, 1));
}

pb::QuotaShortfall ShortfallOf(const OperationContext& context) {
  const auto& [id, spent] = context.visit->exceeded_quota.value();
  pb::QuotaShortfall shortfall;
  *shortfall.mutable_id() = id;
  *shortfall.mutable_account() =
      LoadAccount(context.txn, context.fs_id, id, LoadQuota(context.txn, context.fs_id, id));
  *shortfall.mutable_need() = Minus(spent, SpentBy(shortfall.account()));
  if (const auto& first = context.visit->first_record) *shortfall.mutable_first_record() = *first;
  return shortfall;
}

void AcceptQuotaGrant(OperationContext& context, const pb::QuotaGrant& grant) {
  if (grant.shard() != ShardNumber(context.fs_id)) return;
  const pb::QuotaRecord record = LoadQuota(context.txn, context.fs_id, grant.id());
  if (record.version() != grant.version()) return;
  // An unlogged update could overwrite what the entries in flight charge to the account.
  if (context.environment.step != nullptr) context.environment.step->needs_log = true;
  pb::QuotaAccount account = LoadAccount(context.txn, context.fs_id, grant.id(), record);
  *account.mutable_granted() = MaxAmount(account.granted(), grant.granted());
  StoreAccount(context.txn, context.fs_id, grant.id(), std::move(account));
}

void FillQuotas(const Transaction& txn, const Inode& inode, pb::Attributes* attributes) {
  const pb::QuotaHead head = LoadQuotaHead(txn, inode.fs);
  for (const pb::QuotaId& id : AccountsOf(head, inode.id, QuotaShareOf(inode.record))) {
    if (id.kind() == pb::QuotaId::USER || id.kind() == pb::QuotaId::GROUP) continue;
    const pb::QuotaRecord record = LoadQuota(txn, inode.fs, id);
    if (!AnyPositive(record.limit())) continue;
    pb::QuotaStatus* quota = attributes->add_quotas();
    *quota->mutable_id() = id;
    *quota->mutable_record()->mutable_limit() = record.limit();
    *quota->mutable_account()->mutable_used() = LoadAccount(txn, inode.fs, id, record).used();
  }
}

}  // namespace openefs::metadata
