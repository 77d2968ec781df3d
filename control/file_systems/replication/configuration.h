// The records of a replication, one for each side, and what both sides derive from them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "control/core/records/draft.h"
#include "control/file_systems/snapshots/catalog.h"
#include "proto/replication.pb.h"

namespace openefs::control {

inline constexpr size_t kReplicationIdBytes = 16;
// Both sides keep their last common snapshots for so long, which makes failback incremental.
inline constexpr uint64_t kFailbackWindowMs = uint64_t{35} * 24 * 3'600'000;
inline constexpr int kMaxSyncBases = 16;

const std::string& SourceIdOf(const pb::EfsReplication& replication);
const std::string& DestinationIdOf(const pb::EfsReplication& replication);

// Whether both sides belong to one account of this cluster, and so change together.
bool IsWithinAccount(const pb::EfsReplication& replication);
// The account whose EfsPeer leads to the other side.
const std::string& PeerAccountOf(const pb::EfsReplication& replication);

// By the id of the account's file system, by that of its source in another cluster, or by that of
// the other side in another account.
std::optional<pb::EfsReplication> FindReplication(Draft& draft, const std::string& account,
                                                  const std::string& file_system);
// The current record of the same side, unless that replication has ended.
std::optional<pb::EfsReplication> RefreshReplication(Draft& draft, const pb::EfsReplication& known);
// Without a value: it is in a peer, or has ended.
std::optional<pb::EfsReplication> FindOtherSide(Draft& draft, const pb::EfsReplication& known);
void StoreReplication(Draft& draft, const pb::EfsReplication& replication);

// Starts a sync ahead of the interval. FAILED_PRECONDITION: the destination's policy refuses it.
absl::Status RequestSync(Draft& draft, pb::EfsReplication destination, uint64_t now_ms);
// For a side that learns that the destination's policy admits the source again.
void ForgetRefusal(pb::EfsReplication& side, uint64_t now_ms);

// Ends the account's part in this cluster. A destination stays until the job has made it writable.
void EndReplication(Draft& draft, pb::EfsReplication replication);
// Removes the account's records, and turns the destination's overwrite protection on.
void RemoveReplication(Draft& draft, const pb::EfsReplication& replication);

// Named after the other file system, so that a failback inherits the snapshots.
SnapshotHold ReplicationHold(const pb::EfsReplication& replication);
// Releases those before snapshot `number`, but for `except`. A late call does no harm.
absl::Status ReleaseSnapshotsBefore(SnapshotCatalog& catalog, const pb::EfsReplication& replication,
                                    uint64_t number, uint64_t except = 0);

}  // namespace openefs::control
