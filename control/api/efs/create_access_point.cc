#include <optional>

#include "absl/strings/str_cat.h"
#include "control/api/efs/actions.h"
#include "control/api/efs/describe.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/permissions.h"
#include "control/api/efs/quota_tags.h"
#include "control/api/efs/resources.h"
#include "control/api/efs/tags.h"
#include "proto/efs_keys.h"

namespace openefs::control::efs {
namespace {

std::optional<ApiError> CheckNew(const Call& call, const std::string& token_key) {
  const std::string id = call.records.FindText(token_key);
  if (id.empty()) return std::nullopt;
  return ApiError{409,
                  "AccessPointAlreadyExists",
                  absl::StrCat("Access point '", id, "' already exists with this ClientToken."),
                  {{"AccessPointId", id}}};
}

std::optional<ApiError> CheckFileSystem(const Call& call, const pb::EfsFileSystem& file_system) {
  if (file_system.state() != pb::EFS_AVAILABLE) return NotAvailable(file_system);
  const uint32_t most = call.services.limits.access_points;
  if (file_system.access_points() < most) return std::nullopt;
  return ApiError{403,
                  "AccessPointLimitExceeded",
                  absl::StrCat("File system '", file_system.id(), "' has ", most,
                               " access points, which is the maximum."),
                  {}};
}

void SetUser(const Input& user, pb::EfsPosixUser* to) {
  to->set_uid(static_cast<uint32_t>(user.Number("Uid")));
  to->set_gid(static_cast<uint32_t>(user.Number("Gid")));
  for (const int64_t gid : user.Numbers("SecondaryGids")) {
    to->add_secondary_gids(static_cast<uint32_t>(gid));
  }
}

void SetRoot(const Input& root, pb::EfsAccessPoint* to) {
  to->set_root_path(root.Has("Path") ? root.Text("Path") : "/");
  if (!root.Has("CreationInfo")) return;
  const Input info = root.Part("CreationInfo");
  to->mutable_creation_info()->set_owner_uid(static_cast<uint32_t>(info.Number("OwnerUid")));
  to->mutable_creation_info()->set_owner_gid(static_cast<uint32_t>(info.Number("OwnerGid")));
  SetPermissions(info.Text("Permissions"), to->mutable_creation_info());
}

}  // namespace

ApiResult CreateAccessPoint(const Call& call) {
  const std::string& account = call.caller.account;
  const std::string token = call.input.Text("ClientToken");
  const std::string token_key = efs_keys::ClientToken(account, token);
  if (auto error = CheckNew(call, token_key)) return *error;
  const std::string id = call.input.Text("FileSystemId");
  auto file_system = FindFileSystem(call, id);
  if (!file_system) return FileSystemNotFound(id);
  if (auto error = CheckFileSystem(call, *file_system)) return *error;

  pb::EfsAccessPoint access_point;
  access_point.set_id("fsap-" + call.fresh_id);
  access_point.set_file_system(file_system->id());
  access_point.set_account(account);
  access_point.set_client_token(token);
  access_point.set_created_ms(static_cast<uint64_t>(call.services.clock.WallMs()));
  access_point.set_state(pb::EFS_AVAILABLE);
  if (call.input.Has("PosixUser")) {
    SetUser(call.input.Part("PosixUser"), access_point.mutable_posix_user());
  }
  SetRoot(call.input.Part("RootDirectory"), &access_point);
  if (auto error = AddTags(call, access_point.mutable_tags())) return *error;

  const std::string key = efs_keys::AccessPoint(account, access_point.id());
  call.records.Create(key, access_point);
  call.records.PutText(efs_keys::AccessPointOf(file_system->id(), access_point.id()), key);
  call.records.PutText(token_key, access_point.id());
  file_system->set_access_points(file_system->access_points() + 1);
  Store(call, *file_system);
  ApplyQuotaTagsAfterCommit(call, access_point);
  return Reply(200, Describe(call, access_point));
}

}  // namespace openefs::control::efs
