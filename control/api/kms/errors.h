// Errors that several actions of KMS give. `message` is a whole sentence.
#pragma once

#include <string>
#include <utility>

#include "control/core/resources/action.h"

namespace openefs::control::kms {

inline ApiError NotFound(std::string message) {
  return {400, "NotFoundException", std::move(message), {}};
}
inline ApiError Invalid(std::string message) {
  return {400, "ValidationException", std::move(message), {}};
}
inline ApiError InvalidState(std::string message) {
  return {400, "KMSInvalidStateException", std::move(message), {}};
}
inline ApiError LimitExceeded(std::string message) {
  return {400, "LimitExceededException", std::move(message), {}};
}
// Something that KMS has, and this service has not.
inline ApiError Unsupported(std::string message) {
  return {400, "UnsupportedOperationException", std::move(message), {}};
}

}  // namespace openefs::control::kms
