// Which file systems are mounted as SERVER:/fs-ID, as under release 4417d8a.
#pragma once

#include <map>
#include <string>

#include "common/ids.h"
#include "proto/metadata.pb.h"

namespace openefs::metadata {

// The one that configured addresses export as "/". Without an id: there is none.
pb::FileSystem OldestFileSystem(const pb::ClusterState& cluster);

// Whether the file system was made without the API.
bool HasLegacyName(FileSystemId id, const std::string& name);

// Ids and names of the file systems that were made without the API, and of the oldest if there are
// any. A client's session lies in the oldest one's group, so those of other groups are left out.
std::map<FileSystemId, std::string> LegacyPaths(const pb::ClusterState& cluster);

}  // namespace openefs::metadata
