// The end of `cluster init` and `join`: the first file system can be mounted, or waits for hosts.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "common/config/role_config.h"
#include "metadata/client/metadata_client.h"

namespace openefs {

// Waits until `front_end` serves it, and returns "". If hosts are missing for it, says which.
absl::StatusOr<std::string> AwaitFirstFileSystem(metadata::MetadataClient& client,
                                                 const RoleConfig& front_end);

}  // namespace openefs
