// Reads the ACLs of the tree that is imported.
#pragma once

#include <sys/stat.h>

#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "common/mutex.h"
#include "server/acl/acl_modes.h"

namespace openefs::cli {

// Any thread.
class SourceAcls {
 public:
  explicit SourceAcls(bool assumes_none) : assumes_none_(assumes_none) {}

  // `file` is what lstat says of `path`. FAILED_PRECONDITION: its file system shows no ACLs, but
  // may enforce them, as a server does for a mount with `noacl`.
  absl::StatusOr<acl::ModeOfAcl> ModeOf(const std::string& path, const struct stat& file);

 private:
  absl::StatusOr<acl::ModeOfAcl> ReadAcl(const std::string& path, const struct stat& file);
  // As `mount -t` has it. Empty: the device is not a mount's, as with a btrfs subvolume.
  std::string TypeOf(dev_t device) ABSL_LOCKS_EXCLUDED(mu_);

  const bool assumes_none_;  // where none are shown

  Mutex mu_;
  std::map<dev_t, std::string> types_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::cli
