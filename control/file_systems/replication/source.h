// The source's side of a replication. It only answers: the destination drives every sync.
#pragma once

#include <string>

#include "control/file_systems/replication/services.h"
#include "proto/replication.pb.h"

namespace openefs::control {

// Answers BeginSync, Read or a report with a serialized message. A destination reaches only the
// two snapshots of its current sync. Blocks; any thread.
//   FAILED_PRECONDITION  The file system has no such replication, or its policy denies it.
//   NOT_FOUND            The sync cannot go on, and a new one has to begin.
absl::StatusOr<std::string> ServeDestination(const ReplicationServices& services,
                                             const std::string& account,
                                             const std::string& file_system,
                                             const pb::PeerRequest& request);

}  // namespace openefs::control
