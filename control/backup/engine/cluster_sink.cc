#include "control/backup/engine/cluster_sink.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "common/return_if_error.h"
#include "common/snapshots.h"

namespace openefs::control {
namespace {

// Of attributes that wait for Flush.
constexpr size_t kMaxDeferredFiles = 1'024;
constexpr size_t kMaxDeferredXattrBytes = size_t{16} << 20;

// A backup may have a real entry with the name that the destination reserves. The generation of
// `links` is random, and the same in each step of a restore.
std::string UnreservedName(const std::string& name, const pb::FileRef& links) {
  if (name != kSnapshotDirectoryName) return name;
  return absl::StrCat(name, "-restored-", links.generation());
}

}  // namespace

ClusterSink::ClusterSink(const FileOperations* operations, const pb::FileRef& directory,
                         pb::FileRef links)
    : operations_(*operations), links_(std::move(links)), directories_{Existing(directory)} {}

ClusterSink::Handle ClusterSink::Existing(const pb::FileRef& file) {
  return std::async(std::launch::deferred, [file] { return absl::StatusOr<pb::FileRef>(file); });
}

absl::StatusOr<ClusterSink::Handle> ClusterSink::Create(const std::string& name,
                                                        const pb::InodeRecord& record) {
  Handle file = std::async(std::launch::deferred, [this, parent = directories_.back(),
                                                   entry = UnreservedName(name, links_), record] {
    return parent.get().ok() ? operations_.Create(*parent.get(), entry, record) : parent.get();
  });
  OPENEFS_RETURN_IF_ERROR(tasks_.Run([file] { return file.get().status(); }));
  return file;
}

absl::Status ClusterSink::EnterDirectory(const std::string& name) {
  pb::InodeRecord record;
  record.set_type(pb::DIRECTORY);
  const absl::StatusOr<Handle> directory = Create(name, record);
  if (directory.ok()) directories_.push_back(*directory);
  return directory.status();
}

absl::Status ClusterSink::LeaveDirectory(const BackedUpFile& directory) {
  const Handle handle = std::move(directories_.back());
  directories_.pop_back();
  return DeferAttributes(handle, directory);
}

absl::StatusOr<bool> ClusterSink::BeginFile(const std::string& name, const BackedUpFile& file) {
  const bool is_unfinished = std::exchange(expects_unfinished_, false);
  if (const auto found = deferred_links_.find(file.inode); found != deferred_links_.end()) {
    OPENEFS_RETURN_IF_ERROR(AddLink(found->second, file.inode, name));
    return false;
  }
  if (file.has_hard_links()) {
    const absl::StatusOr<pb::FileRef> first = operations_.Lookup(links_, absl::StrCat(file.inode));
    if (first.ok()) {
      OPENEFS_RETURN_IF_ERROR(AddLink(Existing(*first), file.inode, name));
      return false;
    }
    if (!absl::IsNotFound(first.status())) return first.status();
  }
  file_name_ = UnreservedName(name, links_);
  if (is_unfinished) {
    const absl::StatusOr<pb::FileRef>& parent = directories_.back().get();
    OPENEFS_RETURN_IF_ERROR(parent.status());
    const absl::Status found = operations_.Lookup(*parent, file_name_).status();
    if (absl::IsNotFound(found)) {
      file_status_ = absl::DataLossError("an earlier attempt found the file damaged");
      return true;
    }
    OPENEFS_RETURN_IF_ERROR(found);
  }
  absl::StatusOr<Handle> created = Create(name, file.record);
  if (!created.ok()) return created.status();
  file_ = *std::move(created);
  return true;
}

absl::Status ClusterSink::AddLink(const Handle& file, InodeId inode, const std::string& name) {
  return tasks_.Run([this, file, inode, entry = UnreservedName(name, links_),
                     parent = directories_.back()]() -> absl::Status {
    OPENEFS_RETURN_IF_ERROR(file.get().status());
    OPENEFS_RETURN_IF_ERROR(parent.get().status());
    absl::Status linked = operations_.Link(*file.get(), *parent.get(), entry);
    if (!absl::IsOutOfRange(linked)) return linked;
    // At the limit of links, the temporary one becomes the last.
    return operations_.Rename(links_, absl::StrCat(inode), *parent.get(), entry);
  });
}

absl::Status ClusterSink::Write(uint64_t offset, std::string data) {
  OPENEFS_RETURN_IF_ERROR(file_status_);
  return tasks_.Run([this, file = file_, offset, data = std::move(data)]() mutable {
    return file.get().ok() ? operations_.Write(*file.get(), offset, std::move(data))
                           : file.get().status();
  });
}

absl::Status ClusterSink::DiscardFile() {
  file_status_ = absl::OkStatus();
  OPENEFS_RETURN_IF_ERROR(tasks_.Wait());
  if (file_name_.empty()) return absl::OkStatus();
  return operations_.Remove(*directories_.back().get(), std::exchange(file_name_, {}));
}

absl::Status ClusterSink::EndFile(const BackedUpFile& file) {
  OPENEFS_RETURN_IF_ERROR(file_status_);
  file_name_.clear();
  if (file.has_hard_links()) deferred_links_[file.inode] = file_;
  return DeferAttributes(file_, file);
}

absl::Status ClusterSink::DeferAttributes(const Handle& file, const BackedUpFile& source) {
  deferred_.emplace_back([this, file, source]() -> absl::Status {
    OPENEFS_RETURN_IF_ERROR(operations_.SetAttributes(*file.get(), source));
    if (!source.has_hard_links()) return absl::OkStatus();
    const absl::Status linked = operations_.Link(*file.get(), links_, absl::StrCat(source.inode));
    return absl::IsOutOfRange(linked) ? absl::OkStatus() : linked;  // then it has all its names
  });
  for (const auto& [name, value] : source.xattrs) deferred_bytes_ += name.size() + value.size();
  const bool is_full =
      deferred_.size() >= kMaxDeferredFiles || deferred_bytes_ >= kMaxDeferredXattrBytes;
  return is_full ? Flush() : absl::OkStatus();
}

absl::Status ClusterSink::Flush() {
  OPENEFS_RETURN_IF_ERROR(tasks_.Wait());
  for (TaskGroup::Task& task : std::exchange(deferred_, {}))
    OPENEFS_RETURN_IF_ERROR(tasks_.Run(std::move(task)));
  deferred_bytes_ = 0;
  deferred_links_.clear();
  return tasks_.Wait();
}

}  // namespace openefs::control
