// Whether a file system lets clients read and set ACLs. Where it does, programs such as `cp -p` ask
// for the ACL of each file, so those from EFS's API do not. Stored ACLs apply either way.
#pragma once

#include "proto/efs.pb.h"

namespace openefs::metadata {

// A copy follows its source until its owner chooses.
inline bool OffersAcls(const pb::EfsFileSystem& file_system) {
  return file_system.has_acls() ? file_system.acls()
                                : file_system.inherited_access().rules().acls();
}

}  // namespace openefs::metadata
