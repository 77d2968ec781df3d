// Asks the cluster for its feature version on behalf of an action.
#pragma once

#include <optional>

#include "control/api/efs/call.h"
#include "metadata/contract/features.h"

namespace openefs::control::efs {

// The refusal of metadata::RequireFeature, as an error of the API.
std::optional<ApiError> RequireFeature(const Call& call, const metadata::Feature& feature);

}  // namespace openefs::control::efs
