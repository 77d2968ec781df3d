#include "metadata/ops/quotas/sync_quota.h"

#include "common/quota_amount.h"
#include "metadata/ops/quotas/quota_records.h"
#include "metadata/schema/quotas.h"

namespace openefs::metadata {
namespace {

// The total includes grants that are still on their way, which thereby become worthless.
void ReturnUnused(OperationContext& context, const pb::SyncQuota& request) {
  pb::QuotaAccount account =
      LoadAccount(context.txn, context.fs_id, request.id(), request.record());
  *account.mutable_granted() = MaxAmount(account.granted(), request.recall());
  *account.mutable_returned() =
      MaxAmount(account.returned(), Minus(account.granted(), account.used()));
  StoreAccount(context.txn, context.fs_id, request.id(), std::move(account));
}

}  // namespace

pb::FsError SyncQuotaOp::Apply(OperationContext& context, const Request& request,
                               pb::OperationResult* result) {
  const FileSystemId fs = context.fs_id;
  if (!IsSharded(fs) || !IsValidQuota(request.id(), request.record())) return pb::FS_INVAL;
  if (pb::FsError error = CheckQuotasWritable(context); error != pb::FS_OK) return error;
  const uint64_t version = request.record().version();
  const pb::QuotaRecord old = LoadQuota(context.txn, fs, request.id());
  const bool copies = ShardNumber(fs) != 0 && old.version() != version &&
                      !IsOutdated(request.revision(), LoadQuotaHead(context.txn, fs), old);
  if (copies && version == 0) RemoveQuota(context, request.id(), request.revision());
  if (copies && version != 0) StoreQuota(context.txn, fs, request.id(), request.record());
  if (request.has_recall() && (copies || old.version() == version)) ReturnUnused(context, request);
  *result->mutable_quotas()->add_quotas() = QuotaStatusOf(context, request.id());
  return pb::FS_OK;
}

}  // namespace openefs::metadata
