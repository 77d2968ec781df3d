#include <string>

#include "control/api/efs/errors.h"
#include "control/api/efs/replication.h"
#include "control/api/openefs/actions.h"
#include "control/core/records/typed_records.h"
#include "control/core/resources/metadata_error.h"
#include "control/file_systems/replication/lineage.h"

namespace openefs::control::api {

// Lets a paused replication overwrite its destination. The response is that of SyncReplication.
ApiResult ResumeReplication(const efs::Call& call) {
  const auto found = efs::ReplicationNamed(call, call.input.Text("FileSystemId"));
  if (const auto* error = std::get_if<ApiError>(&found)) return *error;
  const auto now_ms = ClusterTimeMs(call.services.metadata);
  if (!now_ms.ok()) return ErrorOf(now_ms.status());
  const absl::Status resumed =
      ResumePausedReplication(call.records, std::get<pb::EfsReplication>(found), *now_ms);
  if (!resumed.ok()) return ApiError{409, "ConflictException", std::string(resumed.message()), {}};
  return efs::Reply(202, {{"RequestedMs", *now_ms}});
}

}  // namespace openefs::control::api
