// A resumable depth-first walk over the files of a recovery point.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "control/backup/engine/point_files.h"

namespace openefs::control {

// Receives what is below the root. This base class discards it, which serves to count it.
class FileSink {
 public:
  virtual ~FileSink() = default;

  virtual absl::Status EnterDirectory(const std::string& /*name*/) { return absl::OkStatus(); }
  virtual absl::Status LeaveDirectory(const BackedUpFile&) { return absl::OkStatus(); }

  // Offers the entry of a regular file before its inode is read. True: the sink is done with it.
  virtual bool TakeEntry(const pb::DirentRecord&) { return false; }
  // For any type but a directory. False: the sink is done with it, as with a further hard link.
  virtual absl::StatusOr<bool> BeginFile(const std::string& /*name*/, const BackedUpFile&) {
    return false;
  }
  virtual absl::Status Write(uint64_t /*offset*/, std::string /*data*/) { return absl::OkStatus(); }
  virtual absl::Status EndFile(const BackedUpFile&) { return absl::OkStatus(); }
};

class FileWalker {
 public:
  // Counts files and directories as the rows of `progress`.
  FileWalker(PointFiles* files, FileSink* sink, pb::BackupProgress* progress)
      : files_(*files), sink_(*sink), progress_(*progress) {}

  // Limits the walk to `paths`, if there are any, and their ancestors. Tells the sink again of the
  // directories and the file that were open at `from`. NOT_FOUND: a path does not exist.
  absl::Status Start(const std::vector<std::string>& paths, const pb::WalkCheckpoint& from = {});

  // Handles one entry or extent. An error names the path; the next call skips what has failed.
  absl::Status Advance();

  bool done() const { return directories_.empty(); }
  bool is_in_file() const { return file_.has_value(); }
  // Data was read for the next calls of Advance. A new walker would read it again.
  bool has_read_ahead() const { return calls_read_ahead_ > 0; }
  // Of the entry that was handled last, as its owner named it.
  std::string path() const;
  pb::WalkCheckpoint checkpoint() const;

 private:
  struct OpenDirectory {
    BackedUpFile file;
    uint64_t cookie = 0;  // of the current entry
    std::string name = {};
  };
  struct OpenFile {
    BackedUpFile file;
    bool wanted = false;
    uint64_t offset = 0;
  };

  absl::Status Select(const std::vector<std::string>& names);
  absl::StatusOr<PointFiles::OptionalDirent> NextSelected(const OpenDirectory& directory);
  absl::Status AdvanceInDirectory();
  absl::Status AdvanceInFile();
  absl::Status Open(const pb::DirentRecord& entry);
  absl::Status ReadAhead(const pb::TreeEntry& first);

  PointFiles& files_;
  FileSink& sink_;
  pb::BackupProgress& progress_;
  // The entries to visit, by cookie, of directories that are not visited whole.
  std::map<InodeId, std::map<uint64_t, pb::DirentRecord>> selection_;
  std::vector<OpenDirectory> directories_;
  std::optional<OpenFile> file_;
  std::map<std::string, ChunkData> read_ahead_;  // by the extent's key
  int calls_read_ahead_ = 0;
};

}  // namespace openefs::control
