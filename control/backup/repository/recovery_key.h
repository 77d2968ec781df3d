// The file that unlocks a repository: 64 hex digits, and comment lines that start with #.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "common/crypto/sealing_key.h"

namespace openefs::control {

// Only its owner can read the file. ALREADY_EXISTS: the file exists, and stays as it is.
absl::Status CreateRecoveryKey(const std::string& path);

absl::StatusOr<SealingKey> ReadRecoveryKey(const std::string& path);

// Also syncs an existing file, because a store is about to depend on it.
absl::StatusOr<SealingKey> ReadOrCreateRecoveryKey(const std::string& path);

}  // namespace openefs::control
