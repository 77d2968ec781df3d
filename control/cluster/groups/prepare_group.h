// What a placed metadata group needs before it may hold file systems.
#pragma once

#include <cstdint>

#include "control/core/scheduler/job.h"

namespace openefs::control {

// Raises the group to the system group's feature version, gives it the fences of the placement
// groups, and only then marks `record` ready. If a call fails, the next round tries again.
//
// A group's first leader takes the version from its own replica of the system group, which may lag
// or be empty. Every metadata node supports `system_rules`, so raising is always safe.
void PrepareGroup(JobContext& context, uint32_t group_rules, uint32_t system_rules,
                  pb::MetadataGroup* record);

}  // namespace openefs::control
