#include "control/api/efs/errors.h"
#include "control/api/efs/resources.h"
#include "control/api/openefs/actions.h"
#include "control/api/openefs/presets.h"
#include "control/core/resources/restrictions.h"

namespace openefs::control::api {

// Policies know it as PutFileSystemPolicy.
ApiResult PutAccess(const efs::Call& call) {
  const std::string id = call.input.Text("FileSystemId");
  auto file_system = efs::FindFileSystem(call, id);
  if (!file_system) return efs::FileSystemNotFound(id);
  if (!efs::IsAvailable(call, *file_system)) return efs::NotAvailable(*file_system);
  const ExportOptions before = ExportOptionsInForce(*file_system);
  ExportChanges changes;
  for (const Preset& preset : kExportPresets) {
    const bool wanted = call.input.Flag(preset.member);
    if (call.input.Has(preset.member) && wanted != before.*preset.in_force)
      changes.*preset.wanted = wanted;
  }
  if (changes != ExportChanges()) {
    if (const absl::Status changed = ChangeExportOptions(*file_system, changes); !changed.ok())
      return efs::BadRequest(std::string(changed.message()) + ".");
    efs::Store(call, *file_system);
  }
  return efs::Reply(200, DescribePresets(*file_system));
}

}  // namespace openefs::control::api
