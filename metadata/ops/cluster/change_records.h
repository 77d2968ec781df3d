// Changes several records of the service around the file systems, or none. FS_NOT_SAME: one of them
// has another revision than the caller has seen. A repetition finds its changes in place and is
// FS_OK. FS_INVAL: too much at once (kMaxRecordChanges and beside it).
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

inline constexpr int kMaxRecordChanges = 64;  // and as many conditions

struct ChangeRecordsOp {
  using Request = pb::ChangeRecords;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = true;
  static constexpr uint64_t kMaxRows = 10 * kMaxRecordChanges;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
