// The ACLs of files on this host: on a local disk, or on a mount with NFSv3 or NFSv4.
#pragma once

#include <sys/types.h>

#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "common/acl/aces.h"
#include "common/mutex.h"

namespace openefs::acl {

// Any thread. `file` is a descriptor, also one of O_PATH, and not of a symbolic link.
// UNIMPLEMENTED: its file system shows no ACLs. It may still enforce them, as a server does for a
// mount with `noacl`.
class FileAcls {
 public:
  // An NFS client answers from its cache, and NFSv4 shows only the rights that the mask leaves.
  absl::StatusOr<Translation> Read(int file);

  // Replaces both lists, and with them the mode's nine bits.
  absl::Status Write(int file, const Acls& acls);

 private:
  struct Located {
    std::string path;
    bool is_directory = false;
    bool is_nfs4 = false;
  };
  absl::StatusOr<Located> Locate(int file);
  // As `mount -t` has it. Empty: the device is not a mount's, as with a btrfs subvolume.
  std::string TypeOf(dev_t device) ABSL_LOCKS_EXCLUDED(mu_);

  Mutex mu_;
  std::map<dev_t, std::string> types_ ABSL_GUARDED_BY(mu_);
};

// For system calls that take no descriptor of O_PATH.
std::string PathOfDescriptor(int file);

}  // namespace openefs::acl
