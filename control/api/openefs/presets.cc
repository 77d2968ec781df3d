#include "control/api/openefs/presets.h"

#include "control/core/resources/restrictions.h"

namespace openefs::control::api {

boost::json::object DescribePresets(const pb::EfsFileSystem& file_system) {
  const ExportOptions options = ExportOptionsInForce(file_system);
  boost::json::object presets = {{"OtherStatements", options.has_other_statements}};
  for (const Preset& preset : kExportPresets) presets[preset.member] = options.*preset.in_force;
  return presets;
}

}  // namespace openefs::control::api
