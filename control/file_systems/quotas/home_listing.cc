#include "control/file_systems/quotas/home_listing.h"

#include <utility>

#include "common/limits.h"
#include "control/core/records/system_client.h"
#include "control/file_systems/quotas/quota_paths.h"
#include "metadata/client/shards/shard_client.h"

namespace openefs::control {
namespace {

constexpr uint32_t kHomesPerPage = 512;
constexpr int64_t kHomesPageTimeoutMs = 10'000;

absl::StatusOr<HomeListing> ListHomes(metadata::MetadataClient& client,
                                      const std::shared_ptr<StopSignal>& signal,
                                      const pb::Attributes& parent) {
  HomeListing listing;
  listing.parent = parent.file().inode();
  listing.change = parent.change();
  pb::Operation operation;
  pb::ReadDir& read = *operation.mutable_read_dir();
  read.set_max_entries(kHomesPerPage);
  read.set_max_bytes(kMaxIoBytes);
  read.set_want_attributes(true);
  while (!listing.is_complete && listing.entries < kMaxListedEntries) {
    const auto results = ExecuteEach(client, {metadata::SegmentAt(parent.file(), operation)},
                                     {.signal = signal, .timeout_ms = kHomesPageTimeoutMs});
    if (!results.front().ok()) return metadata::NotFoundIfMissingFile(results.front().status());
    const pb::ReadDirResult& page = results.front()->read_dir();
    for (const pb::ReadDirResult::Entry& entry : page.entries()) {
      const pb::Attributes& file = entry.attributes();
      if (file.type() == pb::DIRECTORY)
        listing.homes.push_back({entry.name(), file.file().inode(), file.uid()});
      read.set_cookie(entry.cookie());
    }
    listing.entries += page.entries().size();
    listing.is_complete = page.end() || page.entries().empty();
  }
  return listing;
}

}  // namespace

absl::StatusOr<bool> UpdateHomeListing(metadata::MetadataClient& client,
                                       const std::shared_ptr<StopSignal>& signal, FileSystemId fs,
                                       const std::string& path, bool with_owners,
                                       HomeListing& listing) {
  const absl::StatusOr<pb::Attributes> parent = FindLiveDirectory(client, fs, path, signal);
  if (!parent.ok() && !absl::IsNotFound(parent.status())) return parent.status();
  absl::StatusOr<HomeListing> now = HomeListing();
  if (parent.ok()) {
    const bool is_same =
        parent->file().inode() == listing.parent && parent->change() == listing.change;
    if (is_same && !with_owners) return false;
    now = ListHomes(client, signal, *parent);
    if (!now.ok()) return now.status();
  }
  const bool differs = now->parent != listing.parent || now->homes != listing.homes;
  listing = *std::move(now);
  return differs;
}

}  // namespace openefs::control
