#include "control/core/resources/metadata_error.h"

#include <string>

namespace openefs::control {

ApiError ErrorOf(const absl::Status& status) {
  switch (status.code()) {
    case absl::StatusCode::kUnavailable:
    case absl::StatusCode::kUnknown:
    case absl::StatusCode::kDeadlineExceeded:
    case absl::StatusCode::kAborted:
    case absl::StatusCode::kCancelled:
      return {503, "ServiceUnavailable", "The cluster is temporarily unavailable; try again.", {}};
    case absl::StatusCode::kFailedPrecondition:
    case absl::StatusCode::kUnimplemented:
      return {400, "BadRequest", std::string(status.message()), {}};
    default:
      return {500, "InternalServerError", "The request failed inside the cluster.", {}};
  }
}

}  // namespace openefs::control
