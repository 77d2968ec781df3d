#include "control/api/efs/errors.h"
#include "control/api/openefs/actions.h"
#include "control/api/openefs/quotas.h"
#include "control/file_systems/quotas/default_quota_rules.h"
#include "control/file_systems/quotas/quota_tags.h"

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
  const DefaultQuotaRule* giver = RuleOfQuota(file_system, quota.record);
  if (giver != nullptr && !call.records.again()) {
    return efs::BadRequest("The default quota of '" + giver->path() +
                           "' defines this quota. Set other limits, or none, as an exception.");
  }
  const auto rule = FindRuleForDirectory(call.services.metadata, file_system, quota);
  if (!rule.ok()) return QuotaError(rule.status());

  // An exception gives way to the default at once, so its files need no new count.
  metadata::QuotaAdmin admin(&call.services.metadata, file_system.fs_id());
  const absl::Status deleted = rule->has_value()
                                   ? admin.Put(quota.id, LimitOfRule(**rule), SourceOfRule(**rule))
                                   : admin.Delete(quota.id);
  if (!deleted.ok()) return QuotaError(deleted);
  AdvanceQuotaBriefly(admin, quota.id);
  WakeQuotaJob(call, file_system);
  return efs::Reply(204);
}

}  // namespace openefs::control::api
