// SETCLIENTID_CONFIRM (RFC 7530 16.34).
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

// Errors: FS_STALE_CLIENTID (no such client, or another verifier), FS_CLID_INUSE.
struct ConfirmClientIdOp {
  using Request = pb::ConfirmClientId;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
