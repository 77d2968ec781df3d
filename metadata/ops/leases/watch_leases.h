// Lists what a holder has to return. The leader adds the renewal (service/group_leases.cc).
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct WatchLeasesOp {
  using Request = pb::WatchLeases;
  static constexpr bool kMutating = false;
  static constexpr bool kInSystemGroup = false;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
