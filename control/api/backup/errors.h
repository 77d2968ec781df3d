// Errors of AWS Backup. All have status 400.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "control/core/resources/action.h"

namespace openefs::control::backup {

inline constexpr char kInvalidParameter[] = "InvalidParameterValueException";

inline ApiError InvalidParameter(std::string message) {
  return {400, kInvalidParameter, std::move(message), {}};
}
inline ApiError InvalidRequest(std::string message) {
  return {400, "InvalidRequestException", std::move(message), {}};
}
inline ApiError NotFound(const char* what, const std::string& name) {
  return {
      400, "ResourceNotFoundException", absl::StrCat(what, " '", name, "' does not exist."), {}};
}
inline ApiError AlreadyExists(const char* what, const std::string& name) {
  return {400, "AlreadyExistsException", absl::StrCat(what, " '", name, "' already exists."), {}};
}
inline ApiError LimitExceeded(uint64_t limit, const char* what) {
  return {400, "LimitExceededException", absl::StrCat("The limit is ", limit, " ", what, "."), {}};
}

}  // namespace openefs::control::backup
