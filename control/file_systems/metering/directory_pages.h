// Reads a directory tree page by page, as root. Calls block.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "metadata/client/metadata_client.h"
#include "proto/home_directories.pb.h"

namespace openefs::control {

// Clients share the metadata's leader with a walk, so it asks for few pages at once.
inline constexpr size_t kPagesAtOnce = 8;

using DirectoryPage = pb::TreePosition::Page;

DirectoryPage PageOfDirectory(const pb::FileRef& directory, uint64_t cookie = 0);

// NOT_FOUND: the path does not exist. INVALID_ARGUMENT: it passes `..` or a symbolic link.
absl::StatusOr<pb::Attributes> FindTopOfTree(metadata::MetadataClient& client, FileSystemId fs_id,
                                             const std::string& path);

// With the attributes of the entries. A directory that has been removed is empty.
absl::StatusOr<std::vector<pb::ReadDirResult>> ReadDirectoryPages(
    metadata::MetadataClient& client, const std::vector<DirectoryPage>& pages,
    uint32_t max_entries);

// The cookie at which the directory goes on. 0: it has ended.
uint64_t CookieAfterPage(const pb::ReadDirResult& page);

}  // namespace openefs::control
