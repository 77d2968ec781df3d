#include "control/api/efs/feature_version.h"

#include <utility>

#include "control/core/records/system_client.h"
#include "control/core/resources/metadata_error.h"

namespace openefs::control::efs {

std::optional<ApiError> RequireFeature(const Call& call, const metadata::Feature& feature) {
  pb::Operation get;
  get.mutable_get_cluster_state()->set_brief(true);
  const auto result = Execute(call.services.metadata, kSystemGroup, std::move(get));
  if (!result.ok()) return ErrorOf(result.status());
  const absl::Status present = metadata::RequireFeature(feature, result->cluster_state().rules());
  return present.ok() ? std::nullopt : std::optional(ErrorOf(present));
}

}  // namespace openefs::control::efs
