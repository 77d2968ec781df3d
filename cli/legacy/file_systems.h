// `fs list` and `fs create` on a cluster that never had an API. They print bare ids, as release
// 4417d8a did.
#pragma once

#include <functional>

#include "absl/status/status.h"
#include "cli/input/efs_command.h"

namespace openefs::cli::legacy {

// As RunEfsCommand, but runs `without_api` where the cluster has none.
int RunWithOrWithoutApi(const EfsOptions& options,
                        const std::function<absl::Status(EfsCalls&)>& with_api,
                        const std::function<absl::Status(metadata::MetadataClient&)>& without_api);

absl::Status ListFileSystems(metadata::MetadataClient& client, const EfsOptions& options);

// The file system is not encrypted, and is mounted as SERVER:/fs-ID. A cluster that has a root key
// gets one only with `no_encryption`.
absl::Status CreateFileSystem(metadata::MetadataClient& client, const EfsOptions& options,
                              bool no_encryption);

}  // namespace openefs::cli::legacy
