// A release's logs in one compressed file.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "tests/releases/logs/logs.pb.h"

namespace openefs::old_logs {

absl::StatusOr<Archive> ReadArchive(const std::string& path);
absl::Status WriteArchive(const std::string& path, const Archive& archive);

}  // namespace openefs::old_logs
