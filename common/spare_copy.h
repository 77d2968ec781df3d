// Small files without a checksum of their own, kept a second time with one, as PATH.spare.
#pragma once

#include <optional>
#include <string>

#include "absl/status/status.h"

namespace openefs {

// Once the file is known to be right. Durable.
absl::Status KeepSpareCopy(const std::string& path);

// Nothing: there is no intact spare.
std::optional<std::string> ReadSpareCopy(const std::string& path);

// For a file that never changes: rewrites it if it differs from an intact spare.
absl::Status RestoreFromSpareCopy(const std::string& path);

}  // namespace openefs
