// Whether a blob that was just stored may become part of a file.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

// FS_DELAY: it is too old, or on its way out; the caller stores the bytes anew.
[[nodiscard]] pb::FsError CheckNewBlob(const OperationContext& context, const pb::NewBlob& blob);

}  // namespace openefs::metadata
