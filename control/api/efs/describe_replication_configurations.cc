#include <boost/json/array.hpp>

#include "control/api/efs/actions.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/resources.h"
#include "control/api/protocol/page_marker.h"

namespace openefs::control::efs {

// No file system has one, as none can be created.
ApiResult DescribeReplicationConfigurations(const Call& call) {
  if (call.input.Has("NextToken")) return InvalidMarker("NextToken");
  const std::string id = call.input.Text("FileSystemId");
  if (id.empty()) return Reply(200, {{"Replications", boost::json::array()}});
  if (!FindFileSystem(call, id)) return FileSystemNotFound(id);
  return ReplicationNotFound(id);
}

}  // namespace openefs::control::efs
