#include "control/api/upgrade_wait.h"

#include "absl/strings/str_cat.h"
#include "control/core/records/system_client.h"
#include "control/core/resources/metadata_error.h"
#include "metadata/contract/served_rules.h"

namespace openefs::control {

std::optional<ApiError> UpgradeWait::RefuseUntilFinalized() {
  if (is_finalized_) return std::nullopt;
  const absl::StatusOr<uint32_t> version = ReadFeatureVersion(client_, signal_);
  // A cluster that is not formatted yet begins with the newest version.
  if (!version.ok() && !IsUnformatted(version.status())) return ErrorOf(version.status());
  if (version.ok() && *version < metadata::kOldestServedRules) {
    return ApiError{503,
                    "ServiceUnavailable",
                    absl::StrCat("Try again later; ", metadata::kAwaitsFinalization, "."),
                    {}};
  }
  is_finalized_ = true;
  return std::nullopt;
}

}  // namespace openefs::control
