// Refuses the clients that an ordinary user of an admitted host may have started.
#pragma once

#include "common/policy/mount_rights.h"
#include "proto/efs.pb.h"
#include "server/nfs4/export_source.h"

namespace openefs::nfs4 {

// Only a verified signature replaces a privileged port. Anybody can use TLS or name an access
// point.
policy::MountRights LimitToSourcePorts(policy::MountRights rights,
                                       const pb::EfsFileSystem& file_system,
                                       const Arrival& arrival);

}  // namespace openefs::nfs4
