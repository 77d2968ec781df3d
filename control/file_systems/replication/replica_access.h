// Each sync carries the source's access rules, which reach the destination before its data.
#pragma once

#include "absl/status/statusor.h"
#include "control/core/records/draft.h"
#include "proto/replication.pb.h"

namespace openefs::control {

// Of the creation token of a file system that was created as a replica.
inline constexpr char kReplicaTokenPrefix[] = "replica-";

// For an existing file system that becomes a destination. Its clients stay until the first sync.
void BeginInheritingAccess(pb::EfsFileSystem& destination);

absl::StatusOr<pb::AccessRules> AccessRulesToOffer(metadata::RecordStore& records,
                                                   const pb::EfsReplication& replication,
                                                   const pb::EfsFileSystem& source);

void InheritOfferedAccess(Draft& draft, const pb::EfsReplication& replication,
                          const pb::SyncOffer& offer);

}  // namespace openefs::control
