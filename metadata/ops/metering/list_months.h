// What the group's file systems have used, month by month, deleted ones too.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct ListMonthsOp {
  using Request = pb::ListMonths;
  static constexpr bool kMutating = false;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = 1'000 + kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
