#include "control/file_systems/metering/tree_usage.h"

#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_split.h"
#include "common/metering/storage.h"
#include "common/shards.h"
#include "control/core/records/system_client.h"
#include "metadata/client/routing.h"

namespace openefs::control {
namespace {

// Clients share the metadata's leader with the walk, so it asks for few and small pages.
constexpr size_t kPagesAtOnce = 8;
constexpr uint32_t kPageEntries = 1'024;
constexpr uint32_t kPageBytes = 512 << 10;
constexpr int64_t kPatienceMs = 30'000;  // outlasts an election

pb::SegmentRequest SegmentAt(const pb::FileRef& file) {
  pb::SegmentRequest request;
  metadata::RouteToFileSystem(file.fs_id(), &request);
  *request.add_operations()->mutable_put_file()->mutable_file() = file;
  return request;
}

absl::StatusOr<pb::Attributes> AttributesAfter(metadata::MetadataClient& client,
                                               pb::SegmentRequest request) {
  request.add_operations()->mutable_get_attr();
  const auto result =
      ExecuteEach(client, {std::move(request)}, {.timeout_ms = kPatienceMs}).front();
  if (!result.ok()) return metadata::NotFoundIfMissingFile(result.status());
  return result->attributes();
}

absl::StatusOr<pb::Attributes> Resolve(metadata::MetadataClient& client, FileSystemId fs_id,
                                       const std::string& path) {
  pb::SegmentRequest root;
  metadata::RouteToFileSystem(fs_id, &root);
  root.add_operations()->mutable_put_root()->set_fs_id(fs_id);
  absl::StatusOr<pb::Attributes> found = AttributesAfter(client, std::move(root));
  for (const absl::string_view name : absl::StrSplit(path, '/', absl::SkipEmpty())) {
    if (!found.ok() || name == ".") continue;
    if (name == ".." || found->type() == pb::SYMLINK) {
      return absl::InvalidArgumentError("the path must contain no `..` and no symbolic link");
    }
    pb::SegmentRequest step = SegmentAt(found->file());
    step.add_operations()->mutable_lookup()->set_name(std::string(name));
    found = AttributesAfter(client, std::move(step));
  }
  return found;
}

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
    std::vector<pb::SegmentRequest> pages;
    std::vector<Child> owners;
    for (; !done() && pages.size() < kPagesAtOnce; waiting_.pop_back()) {
      pages.push_back(std::move(waiting_.back().request));
      owners.push_back(std::move(waiting_.back().owner));
    }
    const auto results = ExecuteEach(client, pages, {.timeout_ms = kPatienceMs});
    for (size_t i = 0; i < pages.size(); ++i) {
      if (results[i].ok()) {
        TakePage(pages[i].operations(0).put_file().file(), results[i]->read_dir(), owners[i]);
      } else if (!metadata::IsMissingFile(results[i].status())) {  // it may be removed meanwhile
        return results[i].status();
      }
      Release(std::move(owners[i]));
    }
    return absl::OkStatus();
  }

 private:
  // Shared by the unread pages below one child. Null for the pages of the top directory.
  using Child = std::shared_ptr<ChildUsage>;
  struct UnreadPage {
    pb::SegmentRequest request;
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
    if (page.resume_cookie() != 0) AskFor(directory, page.resume_cookie(), owner);
    if (!page.end() && !page.entries().empty()) {
      AskFor(directory, page.entries().rbegin()->cookie(), owner);
    }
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
    waiting_.push_back({SegmentAt(directory), owner});
    pb::ReadDir* read = waiting_.back().request.add_operations()->mutable_read_dir();
    read->set_cookie(cookie);
    read->set_max_entries(kPageEntries);
    read->set_max_bytes(kPageBytes);
    read->set_want_attributes(true);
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
  const absl::StatusOr<pb::Attributes> top = Resolve(client, fs_id, path);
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
