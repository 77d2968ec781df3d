#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "common/policy/arn.h"
#include "control/api/efs/actions.h"
#include "control/api/efs/replication.h"
#include "control/file_systems/replication/configuration.h"
#include "control/file_systems/replication/consent.h"

namespace openefs::control::efs {
namespace {

std::optional<ApiError> EndOtherSide(const Call& call, const pb::EfsReplication& replication) {
  constexpr char kAdvice[] = " DeletionMode LOCAL_CONFIGURATION_ONLY (--local-only) ";
  const Caller& caller = call.caller;
  const std::string user = policy::PrincipalArn(caller.account, caller.user, caller.role);
  if (!replication.peer().empty()) {
    pb::PeerRequest request;
    request.set_end(true);
    if (replication.by_consent()) request.set_principal(user);
    const absl::Status told = TellPeer(call, replication, request);
    if (!told.ok()) return PeerError(told, absl::StrCat(kAdvice, "needs no peer."));
  } else if (const auto other = FindOtherSide(call.records, replication)) {
    const absl::Status allowed = CheckMayEnd(call.records, *other, user);
    if (!allowed.ok())
      return ReplicationDenied(absl::StrCat(allowed.message(), kAdvice, "ends only your side."));
    EndReplication(call.records, *other);
  }
  return std::nullopt;
}

}  // namespace

// This is failover: the job `replicate` makes the destination writable.
ApiResult DeleteReplicationConfiguration(const Call& call) {
  const auto found = ReplicationNamed(call, call.input.Text("SourceFileSystemId"));
  if (const auto* error = std::get_if<ApiError>(&found)) {
    if (call.records.again()) return Reply(204);
    return *error;
  }
  const auto& replication = std::get<pb::EfsReplication>(found);
  if (!IsWithinAccount(replication) &&
      call.input.Text("DeletionMode") != "LOCAL_CONFIGURATION_ONLY") {
    if (auto error = EndOtherSide(call, replication)) return *error;
  }
  EndReplication(call.records, replication);
  return Reply(204);
}

}  // namespace openefs::control::efs
