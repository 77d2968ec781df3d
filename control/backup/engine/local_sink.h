// Writes files into a new local directory, and never outside it: every name is created
// exclusively, relative to an open directory, and no symbolic link is followed.
#pragma once

#include <string>
#include <vector>

#include "common/acl/file_acls.h"
#include "control/backup/engine/file_walker.h"
#include "control/web/object_store/descriptor.h"

namespace openefs::control {

class LocalSink final : public FileSink {
 public:
  // Creates `target`, which is closed to other users until Finish.
  absl::Status Start(const std::string& target);
  // Gives the target the root's attributes, and syncs everything.
  absl::Status Finish(const BackedUpFile& root);

  // Removes a file that was begun and not ended, if there is one.
  void DiscardFile();

  // A staged file is written before its directory exists. TakeEntry moves it there.
  absl::Status BeginStaged(const BackedUpFile& file);
  absl::Status EndStaged(const BackedUpFile& file);
  void DiscardStaged(InodeId inode);
  // Whether the file is complete under another name.
  bool HasLinkTo(const BackedUpFile& file) const;

  bool TakeEntry(const pb::DirentRecord& entry) override;
  absl::Status EnterDirectory(const std::string& name) override;
  absl::Status LeaveDirectory(const BackedUpFile& directory) override;
  absl::StatusOr<bool> BeginFile(const std::string& name, const BackedUpFile& file) override;
  absl::Status Write(uint64_t offset, std::string data) override;
  absl::Status EndFile(const BackedUpFile& file) override;

 private:
  int current() const { return directories_.back().get(); }
  bool CreateFile(int parent, const char* name, const pb::InodeRecord& record);
  absl::Status CloseFile(int parent, const std::string& name, const BackedUpFile& file);
  absl::Status RemoveLinkDirectory();

  acl::FileAcls acls_;
  std::vector<FileDescriptor> directories_;
  // Has a name, its inode number, for each complete file with hard links. That needs no memory.
  // Staged files wait here too.
  FileDescriptor links_;
  std::string links_name_;
  std::string file_name_;
  FileDescriptor file_;  // regular files only
};

}  // namespace openefs::control
