// Replication between accounts. The source's account acts as a role, and each file system's own
// policy says what the other account may do with it (docs/users/replication.md). Each check gives
// FAILED_PRECONDITION with a sentence that both accounts may read.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "control/core/records/draft.h"
#include "proto/efs.pb.h"
#include "proto/replication.pb.h"

namespace openefs::control {

// Whether `role` may make the file system its destination.
absl::Status CheckMayClaim(Draft& draft, const pb::EfsFileSystem& destination,
                           const std::string& role);

// Whether this side's policy lets syncs go on. These two pass any replication within an account.
absl::Status CheckMaySync(Draft& draft, const pb::EfsReplication& side);
// Whether the other account may end this side. `user` asks at the destination; a source acts as its
// role.
absl::Status CheckMayEnd(Draft& draft, const pb::EfsReplication& side, const std::string& user);

}  // namespace openefs::control
