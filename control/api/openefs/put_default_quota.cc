#include <algorithm>

#include "absl/strings/str_cat.h"
#include "control/api/efs/errors.h"
#include "control/api/openefs/actions.h"
#include "control/api/openefs/home_directories.h"
#include "control/api/openefs/quotas.h"
#include "control/core/resources/metadata_error.h"
#include "control/file_systems/quotas/default_quota_rules.h"
#include "control/file_systems/quotas/quota_paths.h"

namespace openefs::control::api {
namespace {

std::optional<ApiError> RefuseNewDefaultQuota(const efs::Call& call,
                                              const pb::EfsFileSystem& file_system,
                                              const std::string& path) {
  if (path.size() > kMaxDefaultQuotaPathBytes) {
    return efs::BadRequest(absl::StrCat("The path of a default quota has at most ",
                                        kMaxDefaultQuotaPathBytes, " bytes."));
  }
  if (file_system.default_quotas().rules_size() >= kMaxDefaultQuotas) {
    return efs::BadRequest(
        absl::StrCat("A file system has at most ", kMaxDefaultQuotas, " default quotas."));
  }
  const absl::Status found =
      FindQuotaOfPath(call.services.metadata, file_system.fs_id(), path).status();
  if (found.ok()) return std::nullopt;
  return absl::IsNotFound(found) ? DirectoryNotFound(file_system, path) : ErrorOf(found);
}

}  // namespace

ApiResult PutDefaultQuota(const efs::Call& call) {
  auto found = FindFileSystemForHomes(call, "default quotas");
  if (const auto* error = std::get_if<ApiError>(&found)) return *error;
  auto& file_system = std::get<pb::EfsFileSystem>(found);
  const std::string path = NormalDirectoryPath(call.input.Text("Directory"));
  auto& rules = *file_system.mutable_default_quotas()->mutable_rules();
  const auto known = std::ranges::find(rules, path, &DefaultQuotaRule::path);
  if (known == rules.end()) {
    if (auto error = RefuseNewDefaultQuota(call, file_system, path)) return *error;
  } else if (call.input.Flag("KeepKind") && known->by_owner() != call.input.Flag("ByOwner")) {
    return ApiError{
        409,
        "DefaultQuotaConflict",
        absl::StrCat(path, " has a default quota for ",
                     known->by_owner() ? "the owner of each directory" : "each directory",
                     ", and can have only one; delete that first."),
        {}};
  }
  DefaultQuotaRule& rule = known == rules.end() ? *rules.Add() : *known;
  rule.set_path(path);
  if (call.input.Has("MaxBytes")) rule.set_max_bytes(call.input.Number("MaxBytes"));
  if (call.input.Has("MaxFiles")) rule.set_max_files(call.input.Number("MaxFiles"));
  if (call.input.Has("ByOwner")) rule.set_by_owner(call.input.Flag("ByOwner"));
  if (auto error = RefuseLimit(LimitOfRule(rule), /*may_be_none=*/false)) return *error;
  StoreDefaultQuotas(call, file_system);
  return efs::Reply(200, DescribeDefaultQuota(rule));
}

}  // namespace openefs::control::api
