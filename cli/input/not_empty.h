// A check for options that restrict access. An unset shell variable must not pass for an omitted
// option.
#pragma once

#include <string>

namespace openefs::cli {

// Returns the error, as CLI::Option::check expects it.
inline std::string NotEmpty(const std::string& value) {
  return value.empty() ? "the value is empty" : "";
}

}  // namespace openefs::cli
