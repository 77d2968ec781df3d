// Adds what clients did to the meters of their file systems, once however often it is sent.
// FS_INVAL: too many reports.
#pragma once

#include "common/limits.h"
#include "metadata/ops/operation.h"
#include "metadata/state/meter_table.h"

namespace openefs::metadata {

struct RecordIoOp {
  using Request = pb::RecordIo;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kMaxIoReports * kRowsOfReport;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
