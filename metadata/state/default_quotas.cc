#include "metadata/state/default_quotas.h"

#include <algorithm>
#include <optional>

#include "common/metering/storage.h"
#include "common/quota_amount.h"
#include "common/restore_directory.h"
#include "metadata/rules.h"
#include "metadata/state/shard_visit.h"

namespace openefs::metadata {
namespace {

// Null: there is none, or no room for further quotas.
const pb::DefaultQuota* FindDefault(const pb::QuotaHead& head, InodeId parent) {
  const auto found = std::ranges::find(head.defaults(), parent, &pb::DefaultQuota::parent);
  return found == head.defaults().end() || head.quotas() >= kMaxQuotasOfRules ? nullptr : &*found;
}

bool HoldsRestoredFiles(const Inode& home) {
  return home.record.parent() == kRootInode &&
         IsRestoreDirectory(home.record.name_in_parent(), home.record.uid());
}

// For a home that still has the label of its parent.
pb::QuotaRecord QuotaOfHome(const pb::DefaultQuota& rule, const Inode& home) {
  pb::QuotaRecord quota = RecordOfDefault(rule);
  quota.set_outer_tree(home.record.tree());
  return quota;
}

// The quota whose label an empty home on Max I/O has yet to take. Version 0: the shard lacks it.
std::optional<pb::QuotaRecord> AwaitedQuota(const OperationContext& context, const Inode& home) {
  const pb::InodeRecord& record = home.record;
  if (!record.born_home() || record.tree() == home.id || record.entries() > 0 || record.spread())
    return std::nullopt;
  const pb::QuotaRecord known =
      LoadQuota(context.txn, context.fs_id, MakeQuotaId(pb::QuotaId::DIRECTORY, home.id));
  if (known.state() == pb::QuotaRecord::DELETING) return std::nullopt;
  if (known.version() != 0) return known;
  const pb::QuotaHead head = LoadQuotaHead(context.txn, context.fs_id);
  const pb::DefaultQuota* rule = FindDefault(head, record.parent());
  if (rule == nullptr || rule->by_owner()) return std::nullopt;
  return QuotaOfHome(*rule, home);
}

// A home is often root's until it is handed over, and a quota would stop root everywhere. On Max
// I/O the job gives owners their quotas.
void LimitOwner(Transaction& txn, const pb::DefaultQuota& rule, const Inode& home) {
  const pb::QuotaId id = MakeQuotaId(pb::QuotaId::USER, home.record.uid());
  if (home.record.uid() == 0 || IsSharded(home.fs) || LoadQuota(txn, home.fs, id).version() != 0)
    return;
  pb::QuotaRecord quota = RecordOfDefault(rule);
  if (LoadQuotaHead(txn, home.fs).owners_counted_below() != kAllOwnersCounted)
    quota.set_state(pb::QuotaRecord::COUNTING);
  StoreNewVersion(txn, home.fs, id, &quota);
}

}  // namespace

pb::QuotaRecord RecordOfDefault(const pb::DefaultQuota& rule) {
  pb::QuotaRecord quota;
  *quota.mutable_limit() = rule.limit();
  quota.set_source(rule.source());
  quota.set_state(pb::QuotaRecord::ACTIVE);
  return quota;
}

void ApplyDefaultQuota(OperationContext& context, const Inode& parent, Inode* home) {
  if (context.environment.rules < kRulesDefaultQuotas) return;
  const pb::QuotaHead head = LoadQuotaHead(context.txn, home->fs);
  const pb::DefaultQuota* rule = FindDefault(head, home->record.parent());
  if (rule == nullptr || rule->generation() != parent.record.generation() ||
      HoldsRestoredFiles(*home))
    return;
  const Transaction::Exemption exemption(context.txn);
  if (rule->by_owner()) return LimitOwner(context.txn, *rule, *home);
  if (IsSharded(home->fs)) return home->record.set_born_home(true);
  pb::QuotaRecord quota = QuotaOfHome(*rule, *home);
  home->record.set_tree(home->id);
  StoreNewVersion(context.txn, home->fs, MakeQuotaId(pb::QuotaId::DIRECTORY, home->id), &quota);
}

void ApplyDefaultQuotaToOwner(OperationContext& context, const Inode& home) {
  if (context.environment.rules < kRulesDefaultQuotas || home.id == kRootInode ||
      IsSharded(home.fs))
    return;
  const pb::QuotaHead head = LoadQuotaHead(context.txn, home.fs);
  const pb::DefaultQuota* rule = FindDefault(head, home.record.parent());
  if (rule == nullptr || !rule->by_owner()) return;
  const Transaction::Exemption exemption(context.txn);
  if (MustLoad(context.txn, home.fs, rule->parent()).record.generation() == rule->generation())
    LimitOwner(context.txn, *rule, home);
}

bool AwaitsFirstQuota(const OperationContext& context, const Inode& directory) {
  return AwaitedQuota(context, directory).has_value();
}

pb::FsError RequireFirstQuota(OperationContext& context, Inode* directory) {
  if (context.visit == nullptr) return pb::FS_OK;
  const std::optional<pb::QuotaRecord> quota = AwaitedQuota(context, *directory);
  if (!quota.has_value()) return pb::FS_OK;
  if (quota->version() != 0) {
    directory->record.set_tree(directory->id);
    return pb::FS_OK;
  }
  const pb::QuotaId id = MakeQuotaId(pb::QuotaId::DIRECTORY, directory->id);
  const pb::QuotaAccount account = LoadAccount(context.txn, context.fs_id, id, pb::QuotaRecord());
  context.visit->exceeded_quota.emplace(
      id, Plus(SpentBy(account), MakeAmount(2 * metering::kBlockBytes, 2)));  // with the home
  context.visit->first_record = quota;
  return pb::FS_DQUOT;
}

}  // namespace openefs::metadata
