// Removes a holder whose leases have run out.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct ExpireLeasesOp {
  using Request = pb::ExpireLeases;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
