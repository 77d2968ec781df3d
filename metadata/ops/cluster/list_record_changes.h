// Which records were changed since a revision, for those who hold copies of some. The last
// kRememberedChanges are known (metadata/state/record_table.h).
#pragma once

#include "metadata/ops/operation.h"
#include "metadata/rules.h"

namespace openefs::metadata {

struct ListRecordChangesOp {
  using Request = pb::ListRecordChanges;
  static constexpr bool kMutating = false;
  static constexpr bool kInSystemGroup = true;
  static constexpr uint64_t kMaxRows = 2'000 + kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
