#include "control/api/efs/errors.h"
#include "control/api/efs/resources.h"
#include "control/api/openefs/actions.h"
#include "control/resources/metadata_error.h"
#include "control/resources/restrictions.h"

namespace openefs::control::api {

ApiResult DescribeAccess(const efs::Call& call) {
  const std::string id = call.input.Text("FileSystemId");
  const auto file_system = efs::FindFileSystem(call, id);
  if (!file_system) return efs::FileSystemNotFound(id);
  const auto summary = SummarizeAccess(call.services.records, *file_system);
  if (!summary.ok()) return ErrorOf(summary.status());
  return efs::Reply(200, {{"Summary", *summary}});
}

}  // namespace openefs::control::api
