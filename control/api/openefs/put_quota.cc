#include <algorithm>

#include "control/api/efs/resources.h"
#include "control/api/openefs/actions.h"
#include "control/api/openefs/quotas.h"
#include "control/file_systems/quotas/default_quota_rules.h"
#include "control/file_systems/quotas/quota_paths.h"
#include "control/file_systems/quotas/quota_tags.h"

namespace openefs::control::api {
namespace {

absl::Status CreateRootForQuota(const efs::Call& call, const pb::EfsFileSystem& file_system) {
  if (!call.input.Has("AccessPointId")) return absl::OkStatus();
  const auto access_point = efs::FindAccessPoint(call, call.input.Text("AccessPointId"));
  if (!access_point || access_point->file_system() != file_system.id()) return absl::OkStatus();
  return CreateAccessPointRoot(call.services.metadata, file_system.fs_id(), *access_point);
}

}  // namespace

ApiResult PutQuota(const efs::Call& call) {
  const auto found = FindQuotaFileSystem(call);
  if (const auto* error = std::get_if<ApiError>(&found)) return *error;
  const auto& file_system = std::get<pb::EfsFileSystem>(found);
  if (const absl::Status made = CreateRootForQuota(call, file_system); !made.ok())
    return QuotaError(made);
  const auto named = FindNamedQuota(call, file_system);
  if (const auto* error = std::get_if<ApiError>(&named)) return *error;
  const auto& quota = std::get<metadata::QuotaSummary>(named);
  if (call.input.Has("QuotaId") && !quota.Exists()) return QuotaNotFound(quota.id);
  if (auto error = RefuseTaggedQuota(file_system, quota)) return *error;

  const auto rule = FindRuleForDirectory(call.services.metadata, file_system, quota);
  if (!rule.ok()) return QuotaError(rule.status());
  // An exception starts from the default, also before the job has applied that.
  pb::QuotaAmount limit =
      rule->has_value() && !quota.Exists() ? LimitOfRule(**rule) : quota.record.limit();
  if (call.input.Has("MaxBytes")) limit.set_bytes(call.input.Number("MaxBytes"));
  if (call.input.Has("MaxFiles")) limit.set_files(call.input.Number("MaxFiles"));
  // A quota without limits exempts from a default.
  const bool is_exception =
      rule->has_value() ||
      (quota.id.kind() == pb::QuotaId::USER &&
       std::ranges::any_of(file_system.default_quotas().rules(), &DefaultQuotaRule::by_owner));
  if (auto error = RefuseLimit(limit, /*may_be_none=*/is_exception)) return *error;
  metadata::QuotaAdmin admin(&call.services.metadata, file_system.fs_id());
  if (const absl::Status put = admin.Put(quota.id, limit); !put.ok()) return QuotaError(put);
  AdvanceQuotaBriefly(admin, quota.id);
  const auto now = admin.Find(quota.id);
  if (!now.ok()) return QuotaError(now.status());
  WakeQuotaJob(call, file_system);
  return efs::Reply(200, DescribeQuotaList(call, file_system, {*now}).front().as_object());
}

}  // namespace openefs::control::api
