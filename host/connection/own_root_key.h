// The root key of a cluster that is one process: made at its first start.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "common/crypto/root_key.h"

namespace openefs {

// Where the key is unless the user says otherwise: beside the directory, DIR.root-key. Earlier
// builds made it in the directory, and one that is there still counts.
std::string UsualRootKeyFile(const std::string& data_dir);

// The key in `named`, or in the usual file if that is empty; made if `data_dir` has never had one.
// FAILED_PRECONDITION: the file is gone, holds another key than the one that the data was encrypted
// with, or has no place where it would last as long as the data.
absl::StatusOr<RootKeyPtr> OwnRootKey(const std::string& named, const std::string& data_dir);

bool IsMountPoint(const std::string& directory);

}  // namespace openefs
