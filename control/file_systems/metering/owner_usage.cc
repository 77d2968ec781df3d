#include "control/file_systems/metering/owner_usage.h"

#include <algorithm>
#include <vector>

#include "common/assign_or_return.h"
#include "common/shards.h"

namespace openefs::control {
namespace {

constexpr uint32_t kOwnerPageEntries = 256;
// The walk goes depth first. Beyond so many unread pages it reads one small page at a time, so that
// even a tree of 1,000 levels keeps its position within one request of the API.
constexpr int kManyUnreadPages = 8'000;
constexpr uint32_t kSmallOwnerPageEntries = 16;

// The position comes back from a caller, so it must not name the file system.
void AddUnreadPage(const pb::FileRef& directory, uint64_t cookie, pb::TreePosition& position) {
  DirectoryPage& page = *position.add_unread() = PageOfDirectory(directory, cookie);
  page.mutable_directory()->clear_fs_id();
}

std::vector<DirectoryPage> TakeUnreadPages(FileSystemId fs, size_t most,
                                           pb::TreePosition& position) {
  std::vector<DirectoryPage> pages;
  for (; pages.size() < most && !position.unread().empty();
       position.mutable_unread()->RemoveLast()) {
    pb::FileRef& directory = *pages.emplace_back(*position.unread().rbegin()).mutable_directory();
    directory.set_fs_id(ShardIdOfInode(fs, directory.inode()));
  }
  return pages;
}

void CountForOwners(const pb::Attributes& file, pb::TreePosition& position, OwnerUsage& usage) {
  const bool is_directory = file.type() == pb::DIRECTORY;
  if (is_directory) AddUnreadPage(file.file(), 0, position);
  const double share = is_directory ? 1 : 1.0 / std::max(file.nlink(), 1u);
  for (OwnerShare* owner : {&usage.users[file.uid()], &usage.groups[file.gid()]}) {
    owner->bytes += share * static_cast<double>(file.space_used());
    owner->files += share;
  }
}

}  // namespace

absl::Status BeginOwnerCount(metadata::MetadataClient& client, FileSystemId fs,
                             const std::string& path, pb::TreePosition& position,
                             OwnerUsage& usage) {
  OPENEFS_ASSIGN_OR_RETURN(const pb::Attributes top, FindTopOfTree(client, fs, path));
  CountForOwners(top, position, usage);
  return absl::OkStatus();
}

absl::Status ContinueOwnerCount(metadata::MetadataClient& client, FileSystemId fs,
                                const Clock& clock, StopSignal& signal, int64_t duration_ms,
                                pb::TreePosition& position, OwnerUsage& usage) {
  const int64_t end_ms = clock.MonotonicMs() + duration_ms;
  while (!position.unread().empty()) {
    const bool is_wide = position.unread_size() > kManyUnreadPages;
    const std::vector<DirectoryPage> pages =
        TakeUnreadPages(fs, is_wide ? 1 : kPagesAtOnce, position);
    const int64_t began_ms = clock.MonotonicMs();
    OPENEFS_ASSIGN_OR_RETURN(
        const std::vector<pb::ReadDirResult> read,
        ReadDirectoryPages(client, pages, is_wide ? kSmallOwnerPageEntries : kOwnerPageEntries));
    const int64_t took_ms = clock.MonotonicMs() - began_ms;
    for (size_t i = 0; i < pages.size(); ++i) {
      if (const uint64_t cookie = CookieAfterPage(read[i]))
        AddUnreadPage(pages[i].directory(), cookie, position);
      for (const pb::ReadDirResult::Entry& entry : read[i].entries())
        CountForOwners(entry.attributes(), position, usage);
    }
    if (!signal.Sleep(std::min(took_ms, duration_ms)) || clock.MonotonicMs() >= end_ms) break;
  }
  return absl::OkStatus();
}

}  // namespace openefs::control
