#include "control/api/efs/feature_version.h"

#include "control/core/records/system_client.h"
#include "control/core/resources/metadata_error.h"

namespace openefs::control::efs {

std::optional<ApiError> RequireFeature(const Call& call, const metadata::Feature& feature) {
  const absl::StatusOr<uint32_t> version = ReadFeatureVersion(call.services.metadata);
  const absl::Status present =
      version.ok() ? metadata::RequireFeature(feature, *version) : version.status();
  return present.ok() ? std::nullopt : std::optional(ErrorOf(present));
}

}  // namespace openefs::control::efs
