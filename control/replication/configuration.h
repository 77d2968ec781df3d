// The records of a replication, one for each side, and what both sides derive from them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "control/records/draft.h"
#include "control/snapshots/catalog.h"
#include "proto/replication.pb.h"

namespace openefs::control {

inline constexpr size_t kReplicationIdBytes = 16;
// Both sides keep their last common snapshots for so long, which makes failback incremental.
inline constexpr uint64_t kFailbackWindowMs = uint64_t{35} * 24 * 3'600'000;
inline constexpr int kMaxSyncBases = 16;

const std::string& SourceIdOf(const pb::EfsReplication& replication);
const std::string& DestinationIdOf(const pb::EfsReplication& replication);

// By the id of a local file system, or by that of its source in another cluster.
std::optional<pb::EfsReplication> FindReplication(Draft& draft, const std::string& account,
                                                  const std::string& file_system);
// The current record of the same side, unless that replication has ended.
std::optional<pb::EfsReplication> RefreshReplication(Draft& draft, const pb::EfsReplication& known);
void StoreReplication(Draft& draft, const pb::EfsReplication& replication);

// Ends this cluster's part. A destination stays until the job has made it writable.
void EndReplication(Draft& draft, pb::EfsReplication replication);
// Removes this cluster's records, and turns the destination's overwrite protection on.
void RemoveReplication(Draft& draft, const pb::EfsReplication& replication);

// Named after the other file system, so that a failback inherits the snapshots.
SnapshotHold ReplicationHold(const pb::EfsReplication& replication);
// Releases those before snapshot `number`, but for `except`. A late call does no harm.
absl::Status ReleaseSnapshotsBefore(SnapshotCatalog& catalog, const pb::EfsReplication& replication,
                                    uint64_t number, uint64_t except = 0);

}  // namespace openefs::control
