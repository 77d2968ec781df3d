#include "control/backup/engine/file_walker.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "common/text.h"
#include "control/backup/engine/point_rows.h"

namespace openefs::control {
namespace {

// A small file takes three calls of Advance.
constexpr uint64_t kWalkAheadBytes = uint64_t{32} << 20;
constexpr int kWalkAheadCalls = 8'192;

// Splits the paths into names, and drops those that lie below another.
std::vector<std::vector<std::string>> OutermostPaths(const std::vector<std::string>& paths) {
  std::set<std::vector<std::string>> sorted;
  for (const std::string& path : paths) {
    std::vector<std::string> names = absl::StrSplit(path, '/', absl::SkipEmpty());
    std::erase(names, ".");
    sorted.insert(std::move(names));
  }
  std::vector<std::vector<std::string>> outermost;
  for (const std::vector<std::string>& names : sorted) {
    const bool is_nested =
        !outermost.empty() &&
        std::ranges::mismatch(outermost.back(), names).in1 == outermost.back().end();
    if (!is_nested) outermost.push_back(names);
  }
  return outermost;
}

}  // namespace

absl::Status FileWalker::Start(const std::vector<std::string>& paths,
                               const pb::WalkCheckpoint& from) {
  absl::StatusOr<BackedUpFile> root = files_.Root();
  if (!root.ok()) return root.status();
  directories_.push_back({*std::move(root)});
  for (const auto& names : OutermostPaths(paths)) OPENEFS_RETURN_IF_ERROR(Select(names));
  for (int depth = 0; depth < from.cookies_size(); ++depth) {
    directories_.back().cookie = from.cookies(depth);
    if (depth + 1 == from.cookies_size() && !from.has_file_offset()) break;
    const auto entry = files_.NextEntry(directories_.back().file, from.cookies(depth) - 1);
    if (!entry.ok()) return entry.status();
    if (!entry->has_value()) return absl::DataLossError("the checkpoint does not match the backup");
    OPENEFS_RETURN_IF_ERROR(Open(**entry));
  }
  if (file_.has_value()) file_->offset = from.file_offset();
  return absl::OkStatus();
}

absl::Status FileWalker::Select(const std::vector<std::string>& names) {
  absl::StatusOr<BackedUpFile> file = directories_.front().file;
  for (const std::string& name : names) {
    const auto entry = files_.Lookup(*file, name);
    if (!entry.ok()) return entry.status();
    if (!entry->has_value())
      return absl::NotFoundError("the recovery point has no path /" + absl::StrJoin(names, "/"));
    selection_[file->inode][(*entry)->cookie()] = **entry;
    file = files_.Child(*file, **entry);
    if (!file.ok()) return file.status();
  }
  return absl::OkStatus();
}

absl::Status FileWalker::Advance() {
  if (has_read_ahead()) --calls_read_ahead_;
  absl::Status status = file_.has_value() ? AdvanceInFile() : AdvanceInDirectory();
  if (status.ok()) return status;
  file_.reset();
  return {status.code(), absl::StrCat(EscapeUnprintable(path().substr(0, kMaxReportedPathBytes)),
                                      ": ", status.message())};
}

std::string FileWalker::path() const {
  std::string joined = done() ? "/" : "";
  for (const OpenDirectory& directory : directories_) joined += "/" + directory.name;
  return joined;
}

absl::StatusOr<PointFiles::OptionalDirent> FileWalker::NextSelected(
    const OpenDirectory& directory) {
  const auto selected = selection_.find(directory.file.inode);
  if (selected == selection_.end()) return files_.NextEntry(directory.file, directory.cookie);
  const auto next = selected->second.upper_bound(directory.cookie);
  if (next == selected->second.end()) return std::nullopt;
  return next->second;
}

absl::Status FileWalker::AdvanceInDirectory() {
  const auto entry = NextSelected(directories_.back());
  if (entry.ok() && entry->has_value()) {
    AddProgress(1, 0, progress_);
    return Open(**entry);
  }
  absl::Status status = entry.status();
  if (directories_.size() > 1) status.Update(sink_.LeaveDirectory(directories_.back().file));
  directories_.pop_back();
  return status;
}

absl::Status FileWalker::Open(const pb::DirentRecord& entry) {
  OpenDirectory& parent = directories_.back();
  parent.cookie = entry.cookie();
  parent.name = entry.name();
  if (entry.type() == pb::REGULAR && sink_.TakeEntry(entry)) return absl::OkStatus();
  absl::StatusOr<BackedUpFile> child = files_.Child(parent.file, entry);
  if (!child.ok()) return child.status();
  if (child->is_directory()) {
    OPENEFS_RETURN_IF_ERROR(sink_.EnterDirectory(entry.name()));
    directories_.push_back({*std::move(child)});
    return absl::OkStatus();
  }
  const absl::StatusOr<bool> wanted = sink_.BeginFile(entry.name(), *child);
  if (wanted.ok()) file_ = OpenFile{*std::move(child), *wanted};
  return wanted.status();
}

absl::Status FileWalker::AdvanceInFile() {
  const auto next = files_.NextExtent(file_->file, file_->offset);
  if (!next.ok()) return next.status();
  if (!next->has_value()) {
    const OpenFile ended = *std::exchange(file_, std::nullopt);
    return ended.wanted ? sink_.EndFile(ended.file) : absl::OkStatus();
  }
  const BackedUpExtent& extent = **next;
  file_->offset = extent.end;
  if (extent.dead) return absl::OkStatus();
  AddProgress(0, extent.end - extent.offset, progress_);
  if (!file_->wanted) return absl::OkStatus();
  const std::string& key = extent.entry.key();
  if (!read_ahead_.contains(key)) OPENEFS_RETURN_IF_ERROR(ReadAhead(extent.entry));
  OPENEFS_ASSIGN_OR_RETURN(std::string data, ContentsOfExtent(extent, read_ahead_[key]));
  return sink_.Write(extent.offset, std::move(data));
}

// A copy of the walker runs ahead to find the next extents, which are then read together. It passes
// over damage, which this walker reports when it gets there.
absl::Status FileWalker::ReadAhead(const pb::TreeEntry& first) {
  read_ahead_.clear();
  FileSink discard;
  pb::BackupProgress passed;
  FileWalker ahead(&files_, &discard, &passed);
  ahead.selection_ = selection_;
  ahead.directories_ = directories_;
  ahead.file_ = OpenFile{file_->file, /*wanted=*/false, file_->offset};
  std::vector<pb::TreeEntry> entries = {first};
  uint64_t bytes = 0;
  int calls = 0;
  for (; calls < kWalkAheadCalls && bytes < kWalkAheadBytes && !ahead.done(); ++calls) {
    if (ahead.file_.has_value()) {
      const auto next = files_.NextExtent(ahead.file_->file, ahead.file_->offset);
      if (next.ok() && next->has_value() && !(*next)->dead)
        bytes += entries.emplace_back((*next)->entry).data_bytes();
    }
    const absl::Status advanced = ahead.Advance();
    if (!absl::IsDataLoss(advanced)) OPENEFS_RETURN_IF_ERROR(advanced);
  }
  OPENEFS_ASSIGN_OR_RETURN(std::vector<ChunkData> data, files_.packs().ReadData(entries));
  for (size_t i = 0; i < entries.size(); ++i) read_ahead_[entries[i].key()] = std::move(data[i]);
  calls_read_ahead_ = calls;
  return absl::OkStatus();
}

pb::WalkCheckpoint FileWalker::checkpoint() const {
  pb::WalkCheckpoint checkpoint;
  for (const OpenDirectory& directory : directories_) checkpoint.add_cookies(directory.cookie);
  if (file_.has_value()) checkpoint.set_file_offset(file_->offset);
  return checkpoint;
}

}  // namespace openefs::control
