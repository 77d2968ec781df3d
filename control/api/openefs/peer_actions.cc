// ReplicationRead and ReplicationWrite, which only other clusters call (proto/replication.proto).
#include <optional>
#include <string>
#include <utility>

#include "common/sigv4.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/other_account.h"
#include "control/api/efs/replication.h"
#include "control/api/openefs/actions.h"
#include "control/core/records/typed_records.h"
#include "control/core/resources/metadata_error.h"
#include "control/file_systems/replication/configuration.h"
#include "control/file_systems/replication/consent.h"
#include "control/file_systems/replication/lineage.h"
#include "control/file_systems/replication/peer_messages.h"
#include "control/file_systems/replication/peers.h"
#include "control/file_systems/replication/source.h"
#include "proto/efs_keys.h"

namespace openefs::control::api {
namespace {

ApiResult AnswerPeer(absl::StatusOr<std::string> answer) {
  if (answer.ok()) return ApiReply{200, std::nullopt, *std::move(answer)};
  const std::string message(answer.status().message());
  if (IsSupersededSync(answer.status()))
    return ApiError{404, "SnapshotNotFound", message, {{"Reason", kSupersededReason}}};
  if (absl::IsNotFound(answer.status())) return ApiError{404, "SnapshotNotFound", message, {}};
  if (absl::IsFailedPrecondition(answer.status()) || absl::IsInvalidArgument(answer.status()))
    return efs::BadRequest(message);
  return ApiError{503, "ServiceUnavailable", message, {}};
}

// Only the peer knows the replication's id.
std::optional<pb::EfsReplication> ReplicationOfPeer(const efs::Call& call,
                                                    const pb::PeerRequest& request,
                                                    pb::EfsReplication::SideCase side) {
  const std::string& owner =
      request.destination_account().empty() ? call.caller.account : request.destination_account();
  auto replication = call.records.Find<pb::EfsReplication>(
      efs_keys::Replication(owner, call.input.Text("FileSystemId")));
  if (!replication || replication->side_case() != side ||
      PeerAccountOf(*replication) != call.caller.account ||
      !SameSignature(replication->id(), request.replication()))
    return std::nullopt;
  return replication;
}

ApiResult AnswerPrepared(const pb::EfsReplication& replication) {
  pb::PreparedReplica prepared;
  prepared.set_replication(replication.id());
  prepared.set_file_system(replication.file_system());
  return AnswerPeer(prepared.SerializeAsString());
}

ApiResult PrepareReplica(const efs::Call& call, const pb::PeerRequest& request) {
  const std::string& account = call.caller.account;
  const auto peer = FindPeerRegion(call.services.records, account, request.prepare().from());
  if (!peer.ok()) return ErrorOf(peer.status());
  if (peer->empty())
    return efs::InvalidReplication(
        "The source is not a peer of the destination: run `openefs cluster peer add` there too.");
  pb::EfsReplication side;
  side.set_peer(*peer);
  // This cluster knows the source only by the key that it has issued, so the role is of that
  // account.
  const auto prepared =
      request.destination_account().empty()
          ? efs::PrepareDestination(call, side, request.prepare())
          : efs::PrepareInOtherAccount(
                call,
                {.account = request.destination_account(), .id = call.input.Text("FileSystemId")},
                efs::RoleInAccount(request.principal(), account), *peer, request.prepare());
  if (const auto* error = std::get_if<ApiError>(&prepared)) return *error;
  return AnswerPrepared(std::get<pb::EfsReplication>(prepared));
}

ApiResult EndForPeer(const efs::Call& call, const pb::PeerRequest& request,
                     const std::optional<pb::EfsReplication>& replication) {
  if (!replication) return efs::Reply(200);
  if (IsFromStalePeer(*replication, request)) {
    return efs::BadRequest(
        "The caller has missed syncs, so it is a clone or was recovered, and can end only its own "
        "side.");
  }
  const absl::Status allowed = CheckMayEnd(call.records, *replication, request.principal());
  if (!allowed.ok()) return efs::ReplicationDenied(std::string(allowed.message()));
  EndReplication(call.records, *replication);
  return efs::Reply(200);
}

}  // namespace

ApiResult ReplicationRead(const efs::Call& call) {
  const auto request = ParsePeerRequest(call.input.Bytes("PeerRequest"));
  if (!request.ok()) return AnswerPeer(request.status());
  if (request->end())
    return EndForPeer(call, *request,
                      ReplicationOfPeer(call, *request, pb::EfsReplication::kSource));
  const FileDataAccess& data = call.services.data;
  if (data.blobs == nullptr)
    return AnswerPeer(absl::UnavailableError("This server cannot read files."));
  const ReplicationServices services{call.services.metadata, *data.blobs,
                                     [&data](FileSystemId id) { return data.keys->Find(id); },
                                     call.services.clock};
  return AnswerPeer(
      ServeDestination(services, call.caller.account, call.input.Text("FileSystemId"), *request));
}

ApiResult ReplicationWrite(const efs::Call& call) {
  const auto request = ParsePeerRequest(call.input.Bytes("PeerRequest"));
  if (!request.ok()) return AnswerPeer(request.status());
  if (request->has_prepare()) return PrepareReplica(call, *request);
  const auto replication = ReplicationOfPeer(call, *request, pb::EfsReplication::kDestination);
  if (request->end()) return EndForPeer(call, *request, replication);
  if (!request->sync_now()) return efs::BadRequest("A destination has no such call.");
  if (!replication) return efs::ReplicationNotFound(call.input.Text("FileSystemId"));
  const auto now_ms = ClusterTimeMs(call.services.metadata);
  if (!now_ms.ok()) return ErrorOf(now_ms.status());
  if (const absl::Status asked = RequestSync(call.records, *replication, *now_ms); !asked.ok())
    return ApiError{409, "ConflictException", std::string(asked.message()), {}};
  return efs::Reply(200);
}

}  // namespace openefs::control::api
