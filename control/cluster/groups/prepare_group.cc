#include "control/cluster/groups/prepare_group.h"

#include <utility>

#include "control/core/scheduler/fence.h"

namespace openefs::control {

void PrepareGroup(JobContext& context, uint32_t group_rules, uint32_t system_rules,
                  pb::MetadataGroup* record) {
  if (group_rules < system_rules) {
    pb::Operation raise;
    raise.mutable_raise_rules()->set_version(system_rules);
    if (!Execute(context.metadata, record->id(), std::move(raise), {.signal = context.signal}).ok())
      return;
  }
  // Places that moved before the group was on record were fenced without it.
  if (!record->ready()) record->set_ready(FenceOlderWriters(context, {record->id()}).ok());
}

}  // namespace openefs::control
