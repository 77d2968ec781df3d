#include "control/api/efs/errors.h"
#include "control/api/efs/feature_version.h"
#include "control/api/efs/resources.h"
#include "control/api/openefs/actions.h"

namespace openefs::control::api {

ApiResult PutAcls(const efs::Call& call) {
  const std::string id = call.input.Text("FileSystemId");
  auto file_system = efs::FindFileSystem(call, id);
  if (!file_system) return efs::FileSystemNotFound(id);
  if (file_system->state() != pb::EFS_AVAILABLE) return efs::NotAvailable(*file_system);
  const bool offers = call.input.Flag("Acls");
  if (offers) {
    if (auto error = efs::RequireFeature(call, metadata::kStoringAcls)) return *error;
  }
  file_system->set_acls(offers);
  efs::Store(call, *file_system);
  return efs::Reply(200, {{"Acls", offers}});
}

}  // namespace openefs::control::api
