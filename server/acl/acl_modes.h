// The widest mode that allows nobody more than an ACL does. Who is in which group is unknown, so an
// entry for a named user or group counts against every class that it could concern. The owner's
// bits stay, since an owner can change the mode.
#pragma once

#include <cstdint>
#include <string_view>

#include "absl/status/statusor.h"

namespace openefs::acl {

struct FileOwnership {
  uint32_t mode = 0;  // with the type, as stat(2) gives it
  uint32_t uid = 0;
  uint32_t gid = 0;
};

struct ModeOfAcl {
  uint32_t mode = 0;          // without the type
  bool has_names = false;     // the ACL has entries that no mode can express
  bool is_inherited = false;  // new files of the directory get an ACL from it
};

// INVALID_ARGUMENT: the bytes are no ACL.
// From the extended attribute system.posix_acl_access.
absl::StatusOr<ModeOfAcl> ModeOfPosixAcl(std::string_view acl, const FileOwnership& file);
// From system.nfs4_acl.
absl::StatusOr<ModeOfAcl> ModeOfNfs4Acl(std::string_view acl, const FileOwnership& file);

}  // namespace openefs::acl
