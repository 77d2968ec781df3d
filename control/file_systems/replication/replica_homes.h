// Each sync carries the source's default quotas, and whether it uses user groups.
#pragma once

#include "control/core/records/draft.h"
#include "proto/replication.pb.h"

namespace openefs::control {

pb::HomeSettings HomeSettingsOf(const pb::EfsFileSystem& file_system);

// When a sync is complete, so that a destination that gets its old files back keeps its settings.
void InheritHomeSettings(Draft& draft, const pb::EfsReplication& replication,
                         const pb::HomeSettings& offered);

}  // namespace openefs::control
