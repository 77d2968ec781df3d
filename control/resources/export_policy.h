// Read-only and root squashing, as statements of an ordinary file system policy. Pure.
#pragma once

#include <optional>
#include <string>

#include "absl/status/statusor.h"

namespace openefs::control {

struct ExportOptions {
  bool read_only = false;
  bool root_squash = false;
  bool has_other_statements = false;
};

// `policy` may be empty.
ExportOptions ExportOptionsOf(const std::string& policy);

// Adds or removes the statements, and keeps all others. Empty: no policy is needed.
// FAILED_PRECONDITION: `policy` cannot be read, or the result would not be valid.
absl::StatusOr<std::string> WithExportOptions(const std::string& policy,
                                              std::optional<bool> read_only,
                                              std::optional<bool> root_squash);

}  // namespace openefs::control
