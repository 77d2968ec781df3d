#include "control/api/efs/errors.h"
#include "control/api/efs/replication.h"
#include "control/api/openefs/actions.h"
#include "control/core/records/typed_records.h"
#include "control/core/resources/metadata_error.h"
#include "control/file_systems/replication/configuration.h"

namespace openefs::control::api {

// Starts a sync ahead of the interval. The destination has all earlier writes once
// LastReplicatedMs exceeds RequestedMs.
ApiResult SyncReplication(const efs::Call& call) {
  const auto found = efs::ReplicationNamed(call, call.input.Text("FileSystemId"));
  if (const auto* error = std::get_if<ApiError>(&found)) return *error;
  const auto& replication = std::get<pb::EfsReplication>(found);
  const auto now_ms = ClusterTimeMs(call.services.metadata);
  if (!now_ms.ok()) return ErrorOf(now_ms.status());
  if (replication.has_source() && !replication.peer().empty()) {
    pb::PeerRequest request;
    request.set_sync_now(true);
    if (const absl::Status told = efs::TellPeer(call, replication, request); !told.ok())
      return efs::PeerError(told);
  } else {
    const auto destination =
        replication.has_source() ? FindOtherSide(call.records, replication) : replication;
    if (!destination) return efs::ReplicationNotFound(replication.other_file_system());
    if (const absl::Status asked = RequestSync(call.records, *destination, *now_ms); !asked.ok())
      return ApiError{409, "ConflictException", std::string(asked.message()), {}};
  }
  if (replication.has_source() && replication.status().refused()) {
    pb::EfsReplication source = replication;
    ForgetRefusal(source, *now_ms);
    StoreReplication(call.records, source);
  }
  return efs::Reply(202, {{"RequestedMs", *now_ms}});
}

}  // namespace openefs::control::api
