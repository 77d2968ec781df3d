#include <cstdint>
#include <string>

#include "control/api/efs/errors.h"
#include "control/api/efs/resources.h"
#include "control/api/openefs/actions.h"

namespace openefs::control::api {

ApiResult PutFileAudit(const efs::Call& call) {
  constexpr uint32_t kDefaultSizeMib = 64;
  const std::string id = call.input.Text("FileSystemId");
  auto file_system = efs::FindFileSystem(call, id);
  if (!file_system) return efs::FileSystemNotFound(id);
  if (file_system->state() != pb::EFS_AVAILABLE) return efs::NotAvailable(*file_system);
  if (call.input.Has("Enabled")) file_system->set_file_audit(call.input.Flag("Enabled"));
  if (call.input.Has("SizeMib")) {
    file_system->set_file_audit_mib(static_cast<uint32_t>(call.input.Number("SizeMib")));
  } else if (file_system->file_audit_mib() == 0) {
    file_system->set_file_audit_mib(kDefaultSizeMib);
  }
  efs::Store(call, *file_system);
  return efs::Reply(
      200, {{"Enabled", file_system->file_audit()}, {"SizeMib", file_system->file_audit_mib()}});
}

}  // namespace openefs::control::api
