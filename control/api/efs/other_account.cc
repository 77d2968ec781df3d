#include "control/api/efs/other_account.h"

#include <algorithm>
#include <string_view>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "common/policy/arn.h"
#include "common/policy/context.h"
#include "control/api/auth/permission.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/replication.h"
#include "control/file_systems/replication/consent.h"
#include "control/file_systems/replication/peer_client.h"
#include "proto/efs_keys.h"

namespace openefs::control::efs {
namespace {

constexpr std::string_view kRolePrefix = "role/";
constexpr size_t kMaxRoleBytes = 512 + 64;  // a path and a name, as in IAM

bool IsRoleCharacter(char c) {
  return absl::ascii_isalnum(c) || std::string_view("+=,.@_-/").find(c) != std::string_view::npos;
}

}  // namespace

FileSystemName ParseFileSystemName(const std::string& id_or_arn) {
  const std::string id = id_or_arn.substr(id_or_arn.rfind('/') + 1);
  const std::optional<policy::ArnParts> parts = policy::SplitArn(id_or_arn);
  if (!parts) return {.id = id};
  FileSystemName name{std::string((*parts)[3]), std::string((*parts)[policy::kArnAccount]), id};
  const bool is_exact = IsAccountNumber(name.account) &&
                        id_or_arn == policy::FileSystemArn(name.region, name.account, id);
  return is_exact ? name : FileSystemName{.id = id};
}

std::string RoleInAccount(const std::string& role, const std::string& account) {
  const std::optional<policy::ArnParts> parts = policy::SplitArn(role);
  if (!parts || !parts->back().starts_with(kRolePrefix)) return "";
  const std::string name(parts->back().substr(kRolePrefix.size()));
  if (name.empty() || name.size() > kMaxRoleBytes || !std::ranges::all_of(name, IsRoleCharacter))
    return "";
  return policy::PrincipalArn(account, "", name);
}

std::optional<ApiError> CheckReplicationRole(const Call& call, const std::string& role) {
  const Caller& caller = call.caller;
  if (role.empty() || role != RoleInAccount(role, caller.account)) {
    return InvalidReplication(
        absl::StrCat("Replication to another account needs a RoleArn (--role) of the form ",
                     policy::PrincipalArn(caller.account, "", "NAME"), "."));
  }
  const AccessCheck check{
      "iam:PassRole", role, {{policy::kPassedToServiceKey, "elasticfilesystem.amazonaws.com"}}};
  if (const std::optional<Permission> denied = FindDenied(caller, caller.policy, {check})) {
    return ReplicationDenied(absl::StrCat(
        "User: ", denied->asked.principal, " is not authorized to perform: ", check.action,
        " on resource: ", role, " (", denied->decision.reason, ")"));
  }
  return std::nullopt;
}

std::variant<pb::EfsReplication, ApiError> PrepareInOtherAccount(
    const Call& call, const FileSystemName& destination, const std::string& role,
    const std::string& peer, const pb::PeerRequest::Prepare& source) {
  if (auto error = CheckReplicationRole(call, role)) return *error;
  const auto file_system = call.records.Find<pb::EfsFileSystem>(
      efs_keys::FileSystem(destination.account, destination.id));
  if (!file_system || !CheckMayClaim(call.records, *file_system, role).ok()) {
    ApiError error = FileSystemNotFound(destination.id);
    error.message = absl::StrCat(
        "File system '", destination.id, "' does not exist in account ", destination.account,
        ", or its policy does not allow CreateReplicationConfiguration and ReplicationWrite to ",
        role, ".");
    return error;
  }
  pb::EfsReplication side;
  side.set_peer(peer);
  side.set_by_consent(true);
  side.set_role_arn(role);
  if (!peer.empty()) side.set_peer_account(call.caller.account);
  const Caller owner{destination.account, "", ""};
  const boost::json::object members = {{"FileSystemId", destination.id}};
  const Input asked(&members);
  return PrepareDestination({call.services, owner, asked, call.records, call.fresh_id}, side,
                            source);
}

}  // namespace openefs::control::efs
