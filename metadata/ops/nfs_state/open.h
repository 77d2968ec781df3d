// OPEN (RFC 8881 18.16).
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

// Opens a file by name in the current directory, making it if asked to, or the current file
// itself. Sets the current file and the current stateid.
struct OpenOp {
  using Request = pb::Open;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

// As CheckOpenOp. It changes no row, so any share reservation against readers gives
// FS_SHARE_DENIED.
[[nodiscard]] pb::FsError CheckOpenForReading(OperationContext& context, const pb::CheckOpen& check,
                                              pb::OpenResult* answer);

}  // namespace openefs::metadata
