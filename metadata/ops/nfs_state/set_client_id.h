// SETCLIENTID (RFC 7530 16.33).
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

// Finds or makes the client of an owner of NFSv4.0, and gives it a verifier with which it has to
// confirm. The principal is the caller's uid. Errors: FS_CLID_INUSE, FS_INVAL (sizes), FS_DELAY
// (too many clients).
struct SetClientIdOp {
  using Request = pb::SetClientId;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
