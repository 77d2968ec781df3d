#include "metadata/transfer/kept_quotas.h"

#include "metadata/contract/change_rows.h"
#include "metadata/rules.h"
#include "metadata/schema/quotas.h"

namespace openefs::metadata {

bool KeepsQuotas(const ApplyEnvironment& environment, const pb::TransferSetup& setup) {
  return environment.rules >= kRulesKeptQuotas && !setup.has_stream() &&
         setup.base() != setup.pin();
}

// Only shard 0 changes records. The new version makes QuotaAdmin copy them to the other shards.
void KeepQuota(Transaction& txn, FileSystemId fs, const pb::DiffResult::Row& row) {
  const pb::QuotaId id = QuotaOfChangeKey(row.key());
  if (ShardNumber(fs) != 0 || id.kind() != pb::QuotaId::DIRECTORY) return;
  const auto then = ParseStored<pb::QuotaRecord>(row.key(), row.value());
  pb::QuotaRecord quota = LoadQuota(txn, fs, id);
  if (quota.version() == 0) {
    quota.set_state(pb::QuotaRecord::DELETING);
    quota.set_outer_tree(then.outer_tree());
  } else if (quota.state() == pb::QuotaRecord::ACTIVE && then.state() != pb::QuotaRecord::ACTIVE) {
    quota.set_state(pb::QuotaRecord::COUNTING);
  } else {
    return;
  }
  StoreNewVersion(txn, fs, id, &quota);
}

}  // namespace openefs::metadata
