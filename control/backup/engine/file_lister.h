// Lists and searches the files of a recovery point, without reading their data.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "control/backup/engine/point_files.h"

namespace openefs::control {

struct FileQuery {
  std::string path = "/";  // a directory, or a file that is then the only candidate
  // Empty: all entries of the directory. Otherwise a shell pattern for names at any depth below it.
  std::string pattern = {};
  bool ignore_case = false;
};

struct ListedFile {
  std::string path;  // absolute; any bytes
  // DATA_LOSS: the file's attributes are damaged, or the directory's further entries.
  absl::StatusOr<pb::InodeRecord> record;
};

// Depth first, in the order of READDIR, which reads neighbouring rows. One thread.
class FileLister {
 public:
  FileLister(PointFiles* files, FileQuery query) : files_(*files), query_(std::move(query)) {}

  // NOT_FOUND: the path does not exist. INVALID_ARGUMENT: the pattern or the marker is wrong.
  absl::Status Start(const std::string& marker = "");

  // Examines one entry, and returns it if it matches or is damaged. An error ends the listing.
  absl::StatusOr<std::optional<ListedFile>> Advance();

  bool done() const { return directories_.empty() && !only_file_.has_value(); }
  // Lets another lister continue the same query.
  std::string marker() const;

 private:
  struct OpenDirectory {
    BackedUpFile file;
    size_t path_bytes = 0;  // its path is this prefix of `path_`
    uint64_t cookie = 0;    // of the last entry that was examined
  };

  absl::Status Resume(const std::string& marker);
  bool Matches(const std::string& name) const;
  absl::StatusOr<std::optional<ListedFile>> DamageOrError(const absl::Status& status) const;

  PointFiles& files_;
  const FileQuery query_;
  std::string path_;  // empty for the root
  std::vector<OpenDirectory> directories_;
  std::optional<ListedFile> only_file_;
};

}  // namespace openefs::control
