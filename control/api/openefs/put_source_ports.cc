#include "control/api/efs/errors.h"
#include "control/api/efs/feature_version.h"
#include "control/api/efs/resources.h"
#include "control/api/openefs/actions.h"
#include "metadata/client/source_ports.h"

namespace openefs::control::api {

ApiResult PutSourcePorts(const efs::Call& call) {
  const std::string id = call.input.Text("FileSystemId");
  auto file_system = efs::FindFileSystem(call, id);
  if (!file_system) return efs::FileSystemNotFound(id);
  if (file_system->state() != pb::EFS_AVAILABLE) return efs::NotAvailable(*file_system);
  const std::string ports = call.input.Text("SourcePorts");
  if (ports == metadata::kPrivilegedPorts) {
    if (auto error = efs::RequireFeature(call, metadata::kRefusingSourcePorts)) return *error;
  }
  file_system->set_source_ports(metadata::ParseSourcePorts(ports));
  efs::Store(call, *file_system);
  return efs::Reply(200, {{"SourcePorts", ports},
                          {"SourcePortsSummary", metadata::SummarizeSourcePorts(*file_system)}});
}

}  // namespace openefs::control::api
