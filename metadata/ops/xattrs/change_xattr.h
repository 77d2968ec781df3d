// What SETXATTR and REMOVEXATTR share.
#pragma once

#include <optional>

#include "metadata/ops/operation.h"

namespace openefs::metadata {

// Sets an attribute of the current file, or removes it if there is no value. Permissions are those
// of Linux for the namespace "user" (xattr(7)).
[[nodiscard]] pb::FsError ChangeXattr(OperationContext& context, absl::string_view name,
                                      std::optional<absl::string_view> value,
                                      pb::SetXattr::Mode mode, pb::OperationResult* result);

}  // namespace openefs::metadata
