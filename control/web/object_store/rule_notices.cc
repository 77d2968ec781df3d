#include "control/web/object_store/rule_notices.h"

#include "absl/strings/str_cat.h"

namespace openefs::control {

absl::StatusOr<std::vector<std::string>> NoticesOnRules(const StoreRules& rules) {
  std::vector<std::string> notices;
  if (!rules.expiry.ok()) {
    notices.push_back(absl::StrCat(
        "The bucket's lifecycle rules cannot be read (", rules.expiry.status().message(),
        "). A rule that expires or archives objects destroys ", rules.destroyed, "."));
  } else if (!rules.expiry->empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat(*rules.expiry, ", which would destroy ", rules.destroyed, ": remove it"));
  }
  if (rules.keeps_deleted) {
    notices.push_back(absl::StrCat("The bucket keeps every version, so deleted ", rules.deleted,
                                   " will take space for good. Let noncurrent versions and delete "
                                   "markers expire."));
  }
  return notices;
}

}  // namespace openefs::control
