#include "control/file_systems/metering/directory_pages.h"

#include <utility>

#include "control/core/records/look_up_path.h"
#include "control/core/records/system_client.h"
#include "metadata/client/shards/shard_client.h"

namespace openefs::control {
namespace {

constexpr uint32_t kDirectoryPageBytes = 512 << 10;
constexpr int64_t kDirectoryPagePatienceMs = 30'000;  // outlasts an election

}  // namespace

DirectoryPage PageOfDirectory(const pb::FileRef& directory, uint64_t cookie) {
  DirectoryPage page;
  *page.mutable_directory() = directory;
  page.set_cookie(cookie);
  return page;
}

absl::StatusOr<pb::Attributes> FindTopOfTree(metadata::MetadataClient& client, FileSystemId fs_id,
                                             const std::string& path) {
  absl::StatusOr<pb::Attributes> top = LookUpPath(client, fs_id, path);
  if (!metadata::IsRefusedWith(top.status(), {pb::FS_SYMLINK, pb::FS_BADNAME})) return top;
  return absl::InvalidArgumentError("the path must contain no `..` and no symbolic link");
}

absl::StatusOr<std::vector<pb::ReadDirResult>> ReadDirectoryPages(
    metadata::MetadataClient& client, const std::vector<DirectoryPage>& pages,
    uint32_t max_entries) {
  pb::Operation operation;
  pb::ReadDir& read = *operation.mutable_read_dir();
  read.set_max_entries(max_entries);
  read.set_max_bytes(kDirectoryPageBytes);
  read.set_want_attributes(true);
  std::vector<pb::SegmentRequest> requests;
  for (const DirectoryPage& page : pages) {
    read.set_cookie(page.cookie());
    requests.push_back(metadata::SegmentAt(page.directory(), operation));
  }
  std::vector<pb::ReadDirResult> read_pages;
  for (auto& result : ExecuteEach(client, requests, {.timeout_ms = kDirectoryPagePatienceMs})) {
    if (!result.ok() && !metadata::IsMissingFile(result.status())) return result.status();
    read_pages.push_back(result.ok() ? std::move(*result->mutable_read_dir())
                                     : pb::ReadDirResult());
  }
  return read_pages;
}

uint64_t CookieAfterPage(const pb::ReadDirResult& page) {
  if (page.resume_cookie() != 0) return page.resume_cookie();
  return page.end() || page.entries().empty() ? 0 : page.entries().rbegin()->cookie();
}

}  // namespace openefs::control
