// Keeps a cluster that went back in time, or its clone, from harming a replica. A sync may replace
// only a state that is part of the source's history; otherwise the replication pauses until a user
// resumes it (docs/internals/rollbacks.md).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "control/core/records/draft.h"
#include "proto/replication.pb.h"
#include "proto/snapshot.pb.h"
#include "proto/snapshot_catalog.pb.h"

namespace openefs::control {

// What the next sync would replace, as the destination's shards have it.
struct ReplicaContent {
  std::optional<pb::SnapshotRecord> pin;  // without a value: the file system is writable
  std::string identity;                   // for EfsReplication.Pause
  bool is_released = false;               // it is what the replication was created to overwrite
};
ReplicaContent ContentOfReplica(const pb::EfsReplication& replication,
                                const pb::SnapshotsResult& stored, uint64_t last_transfer,
                                const std::vector<pb::EfsSnapshot>& records);

bool DescendsFrom(const pb::SyncOffer& offer, const ReplicaContent& content);

// The source's NOT_FOUND for a sequence number that it has passed.
absl::Status SupersededSync();
bool IsSupersededSync(const absl::Status& status);
// Between clusters it is a SnapshotNotFound with this `Reason`.
inline constexpr char kSupersededReason[] = "SyncSuperseded";
absl::Status NotFoundAtPeer(const std::string& reason, const std::string& message);

// Why a destination pauses, for users.
absl::Status DivergedReplica(const pb::EfsReplication& replication, const ReplicaContent& content);
absl::Status OvertakenReplica(const pb::EfsReplication& replication);

// For PeerRequest.sequence.
uint64_t KnownSequence(const pb::EfsReplication& replication);
// Whether the sender has missed syncs, and so is a clone or went back in time.
bool IsFromStalePeer(const pb::EfsReplication& replication, const pb::PeerRequest& request);

// Lets the next sync replace what made the replication pause. FAILED_PRECONDITION: this cluster has
// not paused it.
absl::Status ResumePausedReplication(Draft& draft, const pb::EfsReplication& replication,
                                     uint64_t now_ms);

}  // namespace openefs::control
