#include "metadata/ops/quotas/read_quotas.h"

#include "common/quota_amount.h"
#include "metadata/ops/quotas/quota_records.h"
#include "metadata/schema/quotas.h"
#include "metadata/schema/snapshots.h"

namespace openefs::metadata {

pb::FsError ReadQuotasOp::Apply(OperationContext& context, const Request& request,
                                pb::OperationResult* result) {
  const FileSystemId fs = context.fs_id;
  if (int64_t{request.limit()} + request.ids_size() > kMaxQuotasRead) return pb::FS_INVAL;
  if (!HasLiveShard(context)) return pb::FS_STALE;
  pb::QuotasResult& read = *result->mutable_quotas();
  for (const pb::QuotaId& id : request.ids()) *read.add_quotas() = QuotaStatusOf(context, id);
  const std::string prefix = keys::Prefix(fs, KeyTag::kQuota);
  const std::string begin =
      request.has_after() ? QuotaKey(fs, KeyTag::kQuota, request.after()) + '\0' : prefix;
  for (const absl::string_view key :
       FirstKeys(context.txn, begin, PrefixEnd(prefix), request.limit()))
    *read.add_quotas() =
        QuotaStatusOf(context, ReadQuotaId(KeyReader(key.substr(kKeyPrefixBytes))));
  read.set_revision(LoadQuotaHead(context.txn, fs).revision());
  read.set_has_unlabelled(HasUnlabelled(context, std::nullopt));
  read.set_pinned(IsPinned(context.txn, fs));
  return pb::FS_OK;
}

}  // namespace openefs::metadata
