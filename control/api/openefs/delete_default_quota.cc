#include <algorithm>

#include "control/api/openefs/actions.h"
#include "control/api/openefs/home_directories.h"
#include "control/file_systems/quotas/default_quota_rules.h"

namespace openefs::control::api {

// The job deletes the quotas that the rule has given.
ApiResult DeleteDefaultQuota(const efs::Call& call) {
  auto found = FindFileSystemForHomes(call, "default quotas");
  if (const auto* error = std::get_if<ApiError>(&found)) return *error;
  auto& file_system = std::get<pb::EfsFileSystem>(found);
  const std::string path = NormalDirectoryPath(call.input.Text("Directory"));
  auto& rules = *file_system.mutable_default_quotas()->mutable_rules();
  const auto rule = std::ranges::find(rules, path, &DefaultQuotaRule::path);
  if (rule != rules.end()) {
    rules.erase(rule);
    StoreDefaultQuotas(call, file_system);
  } else if (!call.records.again()) {
    return ApiError{404, "QuotaNotFound", "There is no default quota for '" + path + "'.", {}};
  }
  return efs::Reply(204);
}

}  // namespace openefs::control::api
