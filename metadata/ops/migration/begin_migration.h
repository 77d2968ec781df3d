// Notes that a file system shall migrate to another group, and answers with its record.
//   FS_NOENT     There is no such file system.
//   FS_EXIST     It migrates already; the answer has its record.
//   FS_NOT_SAME  A migration has begun or was decided since the request was made.
//   FS_INVAL     It is in that group, or that group takes no file systems.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct BeginMigrationOp {
  using Request = pb::BeginMigration;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = true;
  static constexpr uint64_t kMaxRows = kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
