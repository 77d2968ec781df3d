// The destination's side of a replication: it pulls one snapshot of its source after another.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "control/file_systems/replication/services.h"
#include "proto/replication.pb.h"

namespace openefs::control {

// ServeDestination, called directly or in a peer.
using CallSource = std::function<absl::StatusOr<std::string>(const pb::PeerRequest&)>;

bool IsDestinationDue(const pb::EfsReplication& replication, uint64_t now_ms);

// Does a few seconds of what is due: begins, continues or commits a sync, or makes the destination
// of a deleted replication writable, which needs no source. The record and the shards have all
// state, so any process may run the next step, even at the same time. Blocks. With
// `is_distant`, several threads may call the source at once, after a first call has succeeded.
absl::Status RunDestinationStep(const ReplicationServices& services, const std::string& account,
                                const std::string& file_system, const CallSource& call_source,
                                bool is_distant = false);

}  // namespace openefs::control
