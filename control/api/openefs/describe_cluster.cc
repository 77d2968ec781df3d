#include <utility>

#include "control/api/openefs/actions.h"
#include "control/core/resources/metadata_error.h"
#include "control/health/status/cluster_monitor.h"

namespace openefs::control::api {

// What `openefs cluster status --json` prints, but for the names of everybody's file systems.
ApiResult DescribeCluster(const efs::Call& call) {
  if (auto refused = RefuseOthers(call.caller)) return *std::move(refused);
  if (call.services.cluster == nullptr) return ErrorOf(absl::UnavailableError("no monitor"));
  auto status = call.services.cluster->Describe();
  if (!status.ok()) return ErrorOf(status.status());
  status->erase("file_systems");
  return efs::Reply(200, *std::move(status));
}

}  // namespace openefs::control::api
