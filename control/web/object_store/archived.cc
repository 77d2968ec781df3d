#include "control/web/object_store/archived.h"

#include "absl/strings/cord.h"

namespace openefs::control {
namespace {

constexpr char kArchivedPayload[] = "openefs/archived";

}  // namespace

absl::Status AsArchived(absl::Status error) {
  error.SetPayload(kArchivedPayload, absl::Cord());
  return error;
}

bool IsArchived(const absl::Status& status) {
  return status.GetPayload(kArchivedPayload).has_value();
}

}  // namespace openefs::control
