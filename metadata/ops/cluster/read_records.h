// Records of the service around the file systems, by their keys or in the order of keys with a
// common beginning. A page has at most kMaxListedRecords and some hundred KiB.
#pragma once

#include "metadata/ops/operation.h"
#include "metadata/rules.h"

namespace openefs::metadata {

inline constexpr uint32_t kMaxListedRecords = 1'000;

struct ReadRecordsOp {
  using Request = pb::ReadRecords;
  static constexpr bool kMutating = false;
  static constexpr bool kInSystemGroup = true;
  static constexpr uint64_t kMaxRows = 2 * kMaxListedRecords + kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
