#include "metadata/ops/quotas/put_default_quotas.h"

#include <algorithm>

#include "common/quota_amount.h"
#include "metadata/ops/quotas/quota_records.h"
#include "metadata/schema/quotas.h"
#include "metadata/state/default_quotas.h"

namespace openefs::metadata {

pb::FsError PutDefaultQuotasOp::Apply(OperationContext& context, const Request& request,
                                      pb::OperationResult*) {
  const auto is_valid = [](const pb::DefaultQuota& one) {
    return IsValidQuota(pb::QuotaId(), RecordOfDefault(one));
  };
  if (request.defaults_size() > kMaxDefaultQuotas ||
      !std::ranges::all_of(request.defaults(), is_valid))
    return pb::FS_INVAL;
  if (!HasLiveShard(context)) return pb::FS_STALE;
  pb::QuotaHead head = LoadQuotaHead(context.txn, context.fs_id);
  *head.mutable_defaults() = request.defaults();
  StoreQuotaHead(context.txn, context.fs_id, head);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
