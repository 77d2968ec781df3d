#include "metadata/ops/quotas/put_quota.h"

#include "common/quota_amount.h"
#include "metadata/ops/quotas/quota_records.h"
#include "metadata/schema/quotas.h"

namespace openefs::metadata {

pb::FsError PutQuotaOp::Apply(OperationContext& context, const Request& request,
                              pb::OperationResult*) {
  const FileSystemId fs = context.fs_id;
  if (ShardNumber(fs) != 0 || !IsValidQuota(request.id(), request.record())) return pb::FS_INVAL;
  if (pb::FsError error = CheckQuotasWritable(context); error != pb::FS_OK) return error;
  const pb::QuotaHead head = LoadQuotaHead(context.txn, fs);
  const pb::QuotaRecord old = LoadQuota(context.txn, fs, request.id());
  if (IsOutdated(request.revision(), head, old)) return pb::FS_NOT_SAME;
  if (!request.has_record()) {
    RemoveQuota(context, request.id(), head.revision() + 1);
    return pb::FS_OK;
  }
  if (old.version() == 0 && head.quotas() >= kMaxQuotas) return pb::FS_RESOURCE;
  pb::QuotaRecord record = request.record();
  StoreNewVersion(context.txn, fs, request.id(), &record);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
