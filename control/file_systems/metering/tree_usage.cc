#include "control/file_systems/metering/tree_usage.h"

#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "common/metering/storage.h"
#include "common/shards.h"
#include "control/file_systems/metering/directory_pages.h"

namespace openefs::control {
namespace {

constexpr uint32_t kPageEntries = 1'024;

struct LargerChild {
  bool operator()(const ChildUsage& left, const ChildUsage& right) const {
    const auto left_bytes = metering::TotalBytes(left.usage);
    const auto right_bytes = metering::TotalBytes(right.usage);
    return left_bytes != right_bytes ? left_bytes > right_bytes : left.name < right.name;
  }
};

// The walk goes depth first, so the pages that wait grow with the tree's depth, not its width.
class Walk {
 public:
  Walk(const pb::Attributes& top, size_t max_children) : max_children_(max_children) {
    Count(top, nullptr);
  }

  bool done() const { return waiting_.empty(); }
  TreeUsage usage() const { return {usage_, {largest_.begin(), largest_.end()}, children_}; }

  absl::Status Step(metadata::MetadataClient& client) {
    std::vector<DirectoryPage> pages;
    std::vector<Child> owners;
    for (; !done() && pages.size() < kPagesAtOnce; waiting_.pop_back()) {
      pages.push_back(std::move(waiting_.back().page));
      owners.push_back(std::move(waiting_.back().owner));
    }
    const auto results = ReadDirectoryPages(client, pages, kPageEntries);
    if (!results.ok()) return results.status();
    for (size_t i = 0; i < pages.size(); ++i) {
      TakePage(pages[i].directory(), (*results)[i], owners[i]);
      Release(std::move(owners[i]));
    }
    return absl::OkStatus();
  }

 private:
  // Shared by the unread pages below one child. Null for the pages of the top directory.
  using Child = std::shared_ptr<ChildUsage>;
  struct UnreadPage {
    DirectoryPage page;
    Child owner;
  };

  // A child is ranked when its last page has been read.
  void Release(Child child) {
    if (child.use_count() != 1) return;
    ++children_;
    largest_.insert(std::move(*child));
    if (largest_.size() > max_children_) largest_.erase(std::prev(largest_.end()));
  }

  void TakePage(const pb::FileRef& directory, const pb::ReadDirResult& page, const Child& owner) {
    if (const uint64_t cookie = CookieAfterPage(page)) AskFor(directory, cookie, owner);
    for (const pb::ReadDirResult::Entry& entry : page.entries()) {
      Child child = owner;
      if (child == nullptr)
        child = std::make_shared<ChildUsage>(
            ChildUsage{entry.name(), entry.attributes().type() == pb::DIRECTORY, {}});
      Count(entry.attributes(), child);
      Release(std::move(child));
    }
  }

  void AskFor(const pb::FileRef& directory, uint64_t cookie, const Child& owner) {
    waiting_.push_back({PageOfDirectory(directory, cookie), owner});
  }

  void Count(const pb::Attributes& object, const Child& owner) {
    if (object.type() == pb::DIRECTORY) {
      AskFor(object.file(), 0, owner);
    } else if (object.nlink() > 1 && !NoteName(object)) {
      return;
    }
    Add(object, &usage_);
    if (owner != nullptr) Add(object, &owner->usage);
  }

  static void Add(const pb::Attributes& object, pb::UsageRecord* usage) {
    metering::AddUsage(
        metering::UsageOfObject(object.space_used(), object.ia_bytes(), object.archive_bytes()), 1,
        usage);
    // A spread directory has an inode in every shard. Its attributes include their space.
    if (object.lacks_parts())
      usage->set_inodes(usage->inodes() + ShardCount(object.file().fs_id()));
  }

  // Returns whether this is the file's first name. The file is forgotten with its last one.
  bool NoteName(const pb::Attributes& file) {
    const uint32_t seen = ++names_seen_[file.file().inode()];
    if (seen >= file.nlink()) names_seen_.erase(file.file().inode());
    return seen == 1;
  }

  const size_t max_children_;
  std::multiset<ChildUsage, LargerChild> largest_;
  uint64_t children_ = 0;
  std::vector<UnreadPage> waiting_;
  absl::flat_hash_map<InodeId, uint32_t> names_seen_;
  pb::UsageRecord usage_;
};

}  // namespace

absl::StatusOr<TreeUsage> MeasureChildren(metadata::MetadataClient& client, FileSystemId fs_id,
                                          const std::string& path, size_t max_children,
                                          absl::FunctionRef<bool()> stopped) {
  const absl::StatusOr<pb::Attributes> top = FindTopOfTree(client, fs_id, path);
  if (!top.ok()) return top.status();
  Walk walk(*top, max_children);
  while (!walk.done()) {
    if (stopped()) return absl::CancelledError("interrupted");
    if (absl::Status stepped = walk.Step(client); !stepped.ok()) return stepped;
  }
  return walk.usage();
}

absl::StatusOr<pb::UsageRecord> MeasureTree(metadata::MetadataClient& client, FileSystemId fs_id,
                                            const std::string& path,
                                            absl::FunctionRef<bool()> stopped) {
  const auto measured = MeasureChildren(client, fs_id, path, /*max_children=*/0, stopped);
  if (!measured.ok()) return measured.status();
  return measured->total;
}

}  // namespace openefs::control
