#include "control/api/openefs/actions.h"
#include "control/api/openefs/quotas.h"
#include "control/quotas/quota_tags.h"

namespace openefs::control::api {

ApiResult DeleteQuota(const efs::Call& call) {
  const auto found = FindQuotaFileSystem(call);
  if (const auto* error = std::get_if<ApiError>(&found)) return *error;
  const auto& file_system = std::get<pb::EfsFileSystem>(found);
  const auto named = FindNamedQuota(call, file_system);
  if (const auto* error = std::get_if<ApiError>(&named)) return *error;
  const auto& quota = std::get<metadata::QuotaSummary>(named);
  if (!quota.Exists() && !call.records.again()) return QuotaNotFound(quota.id);
  if (auto error = RefuseTaggedQuota(file_system, quota)) return *error;

  metadata::QuotaAdmin admin(&call.services.metadata, file_system.fs_id());
  if (const absl::Status deleted = admin.Delete(quota.id); !deleted.ok())
    return QuotaError(deleted);
  AdvanceQuotaBriefly(admin, quota.id);
  WakeQuotaJob(call, file_system);
  return efs::Reply(204);
}

}  // namespace openefs::control::api
