// What the commands share that read and set the ACLs of many files.
#pragma once

#include <sys/stat.h>

#include <atomic>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "control/web/object_store/descriptor.h"

namespace openefs::cli {

// By a descriptor, the file that is looked at is the one that is changed.
struct HeldFile {
  control::FileDescriptor descriptor;
  struct stat info = {};

  int fd() const { return descriptor.get(); }
  bool IsDirectory() const { return S_ISDIR(info.st_mode); }
  bool IsLink() const { return S_ISLNK(info.st_mode); }
};

// Also makes the kernel ask a server for its attributes. Without `follows`, a symbolic link is
// itself held. The message of an error is only its reason.
absl::StatusOr<HeldFile> HoldFile(int directory, const std::string& path, bool follows = false);

// Does nothing if the file has it.
absl::Status SetFileMode(const HeldFile& file, uint32_t mode);

// Adds the remedy to the error of a file system that shows no ACLs.
absl::Status WithAclAdvice(const absl::Status& status);

// Prints what went wrong with each file, and counts it. Any thread.
class FileFaults {
 public:
  void Note(const std::string& path, const absl::Status& status);
  // An error "3 files OUTCOME" if there were any.
  absl::Status Sum(absl::string_view outcome) const;

 private:
  std::atomic<uint64_t> count_ = 0;
};

struct AclTargets {
  std::vector<std::string> paths;
  bool recursive = false;
  bool in_order = false;  // otherwise several threads visit
};
using AclVisit = std::function<absl::Status(const std::string& path, const HeldFile&)>;
// Follows the symbolic links that are named, and leaves out those below.
void VisitTargets(const AclTargets& targets, const AclVisit& visit, FileFaults* faults);

}  // namespace openefs::cli
