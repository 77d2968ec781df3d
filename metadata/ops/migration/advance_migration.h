// Decides a migration or ends it, and answers with the file system's record as it is then. The
// first decision stands: a step that does not follow from the record changes nothing and is no
// error. FS_NOENT: there is no such file system. FS_INVAL: the failure's text is too long.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct AdvanceMigrationOp {
  using Request = pb::AdvanceMigration;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = true;
  static constexpr uint64_t kMaxRows = kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
