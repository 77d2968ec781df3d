// Each sync carries the source's default quotas, and whether it uses user groups.
#pragma once

#include "absl/status/status.h"
#include "metadata/client/record_store.h"
#include "proto/replication.pb.h"

namespace openefs::control {

pb::HomeSettings HomeSettingsOf(const pb::EfsFileSystem& file_system);

// Changes nothing if the source runs release 373c7fd2 or an earlier one. Blocks.
absl::Status InheritOfferedHomeSettings(metadata::RecordStore& records,
                                        const pb::EfsReplication& replication,
                                        const pb::SyncOffer& offer);

}  // namespace openefs::control
