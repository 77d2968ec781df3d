#include "control/backup/engine/file_lister.h"

#include <fnmatch.h>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/assign_or_return.h"
#include "common/text.h"
#include "control/core/records/look_up_path.h"

namespace openefs::control {

absl::Status FileLister::Start(const std::string& marker) {
  if (query_.pattern.find('/') != std::string::npos)
    return absl::InvalidArgumentError("a pattern matches file names, so it cannot contain a slash");
  OPENEFS_ASSIGN_OR_RETURN(BackedUpFile file, files_.Find(query_.path));
  const std::vector<std::string> names = SplitPathIntoNames(query_.path);
  for (const std::string& name : names) path_ += "/" + name;
  if (!file.is_directory()) {
    if (Matches(names.back())) only_file_ = ListedFile{path_, file.record};
    return absl::OkStatus();
  }
  directories_.push_back({std::move(file), path_.size()});
  return marker.empty() ? absl::OkStatus() : Resume(marker);
}

absl::StatusOr<std::optional<ListedFile>> FileLister::Advance() {
  if (directories_.empty()) return std::exchange(only_file_, std::nullopt);
  OpenDirectory& directory = directories_.back();
  path_.resize(directory.path_bytes);
  const auto next = files_.NextEntry(directory.file, directory.cookie);
  if (!next.ok() || !next->has_value()) {
    directories_.pop_back();
    if (next.ok()) return std::nullopt;
    return DamageOrError(next.status());
  }
  const pb::DirentRecord& entry = **next;
  directory.cookie = entry.cookie();
  path_ += "/" + entry.name();
  const bool matches = Matches(entry.name());
  if (!matches && entry.type() != pb::DIRECTORY) return std::nullopt;
  const absl::StatusOr<BackedUpFile> child = files_.Child(directory.file, entry);
  if (!child.ok()) return DamageOrError(child.status());
  if (child->is_directory() && !query_.pattern.empty())
    directories_.push_back({*child, path_.size()});
  if (!matches) return std::nullopt;
  return ListedFile{path_, child->record};
}

std::string FileLister::marker() const {
  std::string cookies;
  for (const OpenDirectory& directory : directories_)
    absl::StrAppend(&cookies, cookies.empty() ? "" : "-", directory.cookie);
  return cookies;
}

// Each cookie but the last leads to the next open directory.
absl::Status FileLister::Resume(const std::string& marker) {
  const auto invalid = [] {
    return absl::InvalidArgumentError("the marker is not from this listing");
  };
  const std::vector<std::string> cookies = absl::StrSplit(marker, '-');
  for (size_t depth = 0;; ++depth) {
    OpenDirectory& directory = directories_.back();
    if (!absl::SimpleAtoi(cookies[depth], &directory.cookie)) return invalid();
    if (depth + 1 == cookies.size()) return absl::OkStatus();
    OPENEFS_ASSIGN_OR_RETURN(const auto entry,
                             files_.NextEntry(directory.file, directory.cookie - 1));
    if (!entry.has_value() || entry->cookie() != directory.cookie) return invalid();
    OPENEFS_ASSIGN_OR_RETURN(BackedUpFile child, files_.Child(directory.file, *entry));
    if (!child.is_directory()) return invalid();
    path_ += "/" + entry->name();
    directories_.push_back({std::move(child), path_.size()});
  }
}

bool FileLister::Matches(const std::string& name) const {
  return query_.pattern.empty() || ::fnmatch(query_.pattern.c_str(), name.c_str(),
                                             query_.ignore_case ? FNM_CASEFOLD : 0) == 0;
}

absl::StatusOr<std::optional<ListedFile>> FileLister::DamageOrError(
    const absl::Status& status) const {
  if (!absl::IsDataLoss(status)) return status;
  return ListedFile{path_.empty() ? "/" : path_, status};
}

}  // namespace openefs::control
