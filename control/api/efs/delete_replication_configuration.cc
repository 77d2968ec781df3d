#include "control/api/efs/actions.h"
#include "control/api/efs/replication.h"
#include "control/replication/configuration.h"

namespace openefs::control::efs {

// This is failover: the job `replicate` makes the destination writable.
ApiResult DeleteReplicationConfiguration(const Call& call) {
  const auto found = ReplicationNamed(call, call.input.Text("SourceFileSystemId"));
  if (const auto* error = std::get_if<ApiError>(&found)) {
    if (call.records.again()) return Reply(204);
    return *error;
  }
  const auto& replication = std::get<pb::EfsReplication>(found);
  if (!replication.peer().empty() &&
      call.input.Text("DeletionMode") != "LOCAL_CONFIGURATION_ONLY") {
    pb::PeerRequest request;
    request.set_end(true);
    if (const absl::Status told = TellPeer(call, replication, request); !told.ok()) {
      return PeerError(told,
                       " DeletionMode LOCAL_CONFIGURATION_ONLY (--local-only) needs no peer.");
    }
  }
  EndReplication(call.records, replication);
  return Reply(204);
}

}  // namespace openefs::control::efs
