// A page of the file audit log of the segment's file system or shard, newest first. A page that is
// not the last has at least one event.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct ReadFileAuditOp {
  using Request = pb::ReadFileAudit;
  static constexpr bool kMutating = false;
  static constexpr bool kInSystemGroup = false;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
