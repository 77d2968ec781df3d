// What COPY and CLONE share: a range of the saved file goes to the current file.
#pragma once

#include "metadata/ops/io/file_data.h"
#include "metadata/schema/shared_extents.h"

namespace openefs::metadata {

struct Sharing {
  Inode source;  // never stored: it may be a second copy of the target
  Inode target;
  ShareRange range;  // within the source; may be empty

  bool IsWithinOneFile() const {
    return source.id == target.id && source.snapshot == target.snapshot;
  }
};

// Loads both files, and checks the stateids and the range (RFC 7862 15.2.3, 15.13.3).
// FS_WRONG_TYPE, FS_INVAL, FS_FBIG, and those of CheckMayReadData and CheckMayWriteData.
// FS_XDEV: the client has to copy by itself. Linux would take NOTSUPP to hold for the whole mount.
[[nodiscard]] pb::FsError LoadSharing(OperationContext& context, const pb::SharedRange& request,
                                      Sharing* sharing);

// The step that follows the first `done` bytes of the range.
SharePlan PlanShareStep(const OperationContext& context, const Sharing& sharing, uint64_t done,
                        uint64_t max_metadata_bytes);

// Applies the first step and stores the target. FS_XDEV: a blob is under a version older than
// `data_key`. Sharing it could put it behind the job that rotates the key.
[[nodiscard]] pb::FsError ApplyShareStep(OperationContext& context, SharePlan plan,
                                         uint32_t data_key, Sharing* sharing,
                                         pb::CopyResult* result);

}  // namespace openefs::metadata
