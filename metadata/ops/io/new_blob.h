// Whether a blob that was just stored may become part of a file.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

// FS_DELAY: it is too old, or on its way out; the caller stores the bytes anew.
[[nodiscard]] pb::FsError CheckNewBlob(const OperationContext& context, const pb::NewBlob& blob);

// Whether a job's commit is so late that an earlier copy of it may have been refused, and its blob
// be deleted and forgotten. Collection deletes no object, so an upload may take long.
bool MayHaveBeenCollected(const OperationContext& context, const pb::NewBlob& blob,
                          uint64_t listed_ms);

}  // namespace openefs::metadata
