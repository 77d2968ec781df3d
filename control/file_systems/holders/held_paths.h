// The paths of files that clients hold. Calls block.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "metadata/client/metadata_client.h"

namespace openefs::control {

struct HeldPath {
  std::string path;      // one of the file's names; empty: none was found
  bool deleted = false;  // the file has no name any more
};

// By FileIdOf. Every file of `holdings` has an entry.
absl::StatusOr<std::map<uint64_t, HeldPath>> FindHeldPaths(
    metadata::MetadataClient& client, FileSystemId fs, const std::vector<pb::Holding>& holdings);

}  // namespace openefs::control
