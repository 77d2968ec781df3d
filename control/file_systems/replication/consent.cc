#include "control/file_systems/replication/consent.h"

#include "absl/strings/str_cat.h"
#include "common/policy/arn.h"
#include "common/policy/context.h"
#include "common/policy/policy.h"
#include "common/return_if_error.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

constexpr char kClaimAction[] = "elasticfilesystem:CreateReplicationConfiguration";
constexpr char kEndAction[] = "elasticfilesystem:DeleteReplicationConfiguration";
constexpr char kReplicaReadAction[] = "elasticfilesystem:ReplicationRead";
constexpr char kReplicaWriteAction[] = "elasticfilesystem:ReplicationWrite";

// The principal's own account has agreed already. An inherited policy is no consent, because the
// owner did not write it.
policy::Decision AskOwnPolicy(Draft& draft, const pb::EfsFileSystem& file_system,
                              const std::string& principal, const char* action) {
  if (file_system.policy().empty()) return {};
  const auto network = draft.Find<pb::EfsNetwork>(efs_keys::Network()).value_or(pb::EfsNetwork());
  policy::Request request;
  request.action = action;
  request.resource =
      policy::FileSystemArn(network.region(), file_system.account(), file_system.id());
  request.principal = principal;
  request.secure_transport = true;
  policy::AddResourceTags(file_system.tags(), &request.context);
  return policy::Decide(request, policy::Policy::Default(policy::Kind::kIdentity),
                        policy::Policy::Load(policy::Kind::kFileSystem, file_system.policy()));
}

absl::Status NoConsent(const pb::EfsFileSystem& file_system, const std::string& principal,
                       const char* action, const char* consequence = "") {
  return absl::FailedPreconditionError(absl::StrCat("The policy of ", file_system.id(),
                                                    " does not allow ", action, " to ", principal,
                                                    ".", consequence));
}

pb::EfsFileSystem FileSystemOfSide(Draft& draft, const pb::EfsReplication& side) {
  return draft.Find<pb::EfsFileSystem>(efs_keys::FileSystem(side.account(), side.file_system()))
      .value_or(pb::EfsFileSystem());
}

}  // namespace

absl::Status CheckMayClaim(Draft& draft, const pb::EfsFileSystem& destination,
                           const std::string& role) {
  for (const char* action : {kClaimAction, kReplicaWriteAction}) {
    const bool is_allowed = AskOwnPolicy(draft, destination, role, action).allowed;
    OPENEFS_RETURN_IF_ERROR(draft.status());
    if (!is_allowed) return NoConsent(destination, role, action);
  }
  return absl::OkStatus();
}

absl::Status CheckMaySync(Draft& draft, const pb::EfsReplication& side) {
  if (!side.by_consent()) return absl::OkStatus();
  const pb::EfsFileSystem file_system = FileSystemOfSide(draft, side);
  const char* const action = side.has_source() ? kReplicaReadAction : kReplicaWriteAction;
  const policy::Decision decision = AskOwnPolicy(draft, file_system, side.role_arn(), action);
  OPENEFS_RETURN_IF_ERROR(draft.status());
  // The role belongs to the source's account, so only a Deny stops it there.
  if (side.has_source() ? !decision.explicit_deny : decision.allowed) return absl::OkStatus();
  return NoConsent(file_system, side.role_arn(), action,
                   " Replication resumes by itself once it does.");
}

absl::Status CheckMayEnd(Draft& draft, const pb::EfsReplication& side, const std::string& user) {
  if (!side.by_consent() || side.deleting()) return absl::OkStatus();
  const pb::EfsFileSystem file_system = FileSystemOfSide(draft, side);
  const std::string& principal = side.has_source() ? user : side.role_arn();
  const bool is_allowed = AskOwnPolicy(draft, file_system, principal, kEndAction).allowed;
  OPENEFS_RETURN_IF_ERROR(draft.status());
  return is_allowed ? absl::OkStatus() : NoConsent(file_system, principal, kEndAction);
}

}  // namespace openefs::control
