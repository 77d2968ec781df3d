// Asks the operator before a step that cannot be undone.
#pragma once

#include <string>

#include "absl/status/status.h"

namespace openefs::cli {

// CANCELLED unless the next line of standard input is `word`.
absl::Status ConfirmByTyping(const std::string& word);

}  // namespace openefs::cli
