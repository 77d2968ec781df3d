#include "datastore/node/segment_files.h"

#include <sys/resource.h>

#include <algorithm>
#include <charconv>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"

namespace openefs::datastore {
namespace {

constexpr char kSuffix[] = ".seg";
constexpr size_t kDigits = 16;

// More would be for segments that are not in the page cache either: 256 GiB of them.
constexpr size_t kMostOpen = 4096;
constexpr size_t kFewestOpen = 16;

}  // namespace

size_t SegmentFiles::DefaultMaxOpen() {
  struct rlimit limit;
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return kFewestOpen;
  return std::clamp<size_t>(limit.rlim_cur / 16, kFewestOpen, kMostOpen);
}

std::string SegmentFiles::NameOf(uint64_t segment) {
  return absl::StrFormat("%016x%s", segment, kSuffix);
}

std::optional<uint64_t> SegmentFiles::SegmentOf(const std::string& name) {
  uint64_t segment = 0;
  const char* end = name.data() + std::min(name.size(), kDigits);
  if (std::from_chars(name.data(), end, segment, 16).ptr != end) return std::nullopt;
  if (NameOf(segment) != name) return std::nullopt;
  return segment;
}

std::string SegmentFiles::PathOf(uint64_t segment) const {
  return absl::StrCat(directory_, "/", NameOf(segment));
}

absl::StatusOr<std::vector<uint64_t>> SegmentFiles::List() const {
  absl::StatusOr<std::vector<std::string>> names = files_->List(directory_);
  if (!names.ok()) return names.status();
  std::vector<uint64_t> segments;
  for (const std::string& name : *names) {
    if (const std::optional<uint64_t> segment = SegmentOf(name)) segments.push_back(*segment);
  }
  std::sort(segments.begin(), segments.end());
  return segments;
}

absl::StatusOr<std::shared_ptr<File>> SegmentFiles::Find(uint64_t segment, Index::Reach reach) {
  uint64_t removals = 0;
  {
    MutexLock lock(mu_);
    if (const auto it = by_segment_.find(segment); it != by_segment_.end()) {
      open_.splice(open_.begin(), open_, it->second);
      return it->second->file;
    }
    removals = removals_;
  }
  if (reach == Index::Reach::kCacheOnly) return absl::UnavailableError("segment not open");
  absl::StatusOr<std::unique_ptr<File>> opened = files_->OpenExisting(PathOf(segment));
  if (!opened.ok()) return opened.status();
  return Keep(segment, *std::move(opened), removals);
}

absl::StatusOr<std::shared_ptr<File>> SegmentFiles::Create(uint64_t segment) {
  uint64_t removals = 0;
  {
    MutexLock lock(mu_);
    removals = removals_;
  }
  absl::StatusOr<std::unique_ptr<File>> opened = files_->Open(PathOf(segment));
  if (!opened.ok()) return opened.status();
  return Keep(segment, *std::move(opened), removals);
}

std::shared_ptr<File> SegmentFiles::Keep(uint64_t segment, std::shared_ptr<File> file,
                                         uint64_t removals) {
  std::list<Open> closing;  // after the lock is released
  MutexLock lock(mu_);
  if (removals != removals_) return file;
  const auto [it, added] = by_segment_.try_emplace(segment);
  if (!added) return it->second->file;
  open_.push_front({segment, file});
  it->second = open_.begin();
  if (open_.size() > max_open_) {
    by_segment_.erase(open_.back().segment);
    closing.splice(closing.begin(), open_, std::prev(open_.end()));
  }
  return file;
}

absl::Status SegmentFiles::Remove(uint64_t segment) {
  const absl::Status removed = files_->Remove(PathOf(segment));
  {
    std::list<Open> closing;  // after the lock is released
    MutexLock lock(mu_);
    ++removals_;
    if (const auto it = by_segment_.find(segment); it != by_segment_.end()) {
      closing.splice(closing.begin(), open_, it->second);
      by_segment_.erase(it);
    }
  }
  return removed.ok() ? Sync() : removed;
}

absl::Status SegmentFiles::SetAside(uint64_t segment) {
  const absl::Status renamed =
      files_->Rename(PathOf(segment), absl::StrCat(directory_, "/unreadable-", NameOf(segment)));
  return renamed.ok() ? Sync() : renamed;
}

size_t SegmentFiles::open() const {
  MutexLock lock(mu_);
  return open_.size();
}

}  // namespace openefs::datastore
