#include "metadata/contract/features.h"

#include "absl/strings/str_cat.h"

namespace openefs::metadata {

absl::Status RequireFeature(const Feature& feature, uint32_t reached) {
  if (reached >= feature.version) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(feature.subject, " needs `openefs cluster upgrade` first."));
}

}  // namespace openefs::metadata
