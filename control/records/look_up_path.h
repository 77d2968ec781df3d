// From a path to a file, as root. Symbolic links are not followed.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "common/stop_signal.h"
#include "metadata/client/metadata_client.h"

namespace openefs::control {

// Without "." and empty names.
std::vector<std::string> SplitPathIntoNames(const std::string& path);

// Blocks. Errors are those of ExecuteEachWithin.
absl::StatusOr<pb::Attributes> LookUpPath(
    metadata::MetadataClient& client, FileSystemId fs, const std::string& path,
    const std::shared_ptr<StopSignal>& signal = std::make_shared<StopSignal>());

}  // namespace openefs::control
