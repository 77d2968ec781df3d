// What a directory tree holds, found by reading all of its directories.
#pragma once

#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "metadata/client/metadata_client.h"

namespace openefs::control {

// Counts the object at `path` and everything below it. A file with several names counts once, and
// symbolic links are not followed. The result is no snapshot: an object that is renamed meanwhile
// may be missed or counted twice. Blocks. NOT_FOUND: the path does not exist. INVALID_ARGUMENT: it
// passes `..` or a symbolic link. CANCELLED: `stopped` said so.
absl::StatusOr<pb::UsageRecord> MeasureTree(metadata::MetadataClient& client, FileSystemId fs_id,
                                            const std::string& path,
                                            absl::FunctionRef<bool()> stopped);

}  // namespace openefs::control
