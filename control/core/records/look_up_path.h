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

// Blocks. NOT_FOUND: there is no such file. Other errors are those of metadata::Execute.
absl::StatusOr<pb::Attributes> LookUpPath(
    metadata::MetadataClient& client, FileSystemId fs, const std::string& path,
    const std::shared_ptr<StopSignal>& signal = std::make_shared<StopSignal>());

// For an error of LookUpPath: the path has a symbolic link, `..` or a name that no file can have.
bool IsUnusablePath(const absl::Status& status);

}  // namespace openefs::control
