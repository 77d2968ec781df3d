#include "control/api/efs/feature_version.h"

#include "control/api/efs/errors.h"
#include "control/core/records/system_client.h"
#include "control/core/resources/metadata_error.h"

namespace openefs::control::efs {

std::optional<ApiError> RefuseBeforeUpgrade(const Call& call, uint32_t rules,
                                            const std::string& what) {
  const absl::StatusOr<bool> is_upgraded = HasFeatureVersion(call.services.metadata, rules);
  if (!is_upgraded.ok()) return ErrorOf(is_upgraded.status());
  if (*is_upgraded) return std::nullopt;
  return BadRequest(what + " needs `openefs cluster upgrade` first.");
}

}  // namespace openefs::control::efs
