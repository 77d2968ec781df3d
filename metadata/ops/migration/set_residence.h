// Takes a group's part in a migration one step further, and answers with where it stands then. A
// step that does not follow changes nothing and is no error, so late copies do no harm.
//
//   old group:  SERVING -> LEAVING -> SEALED -> GONE, or from any of the first three to SERVING
//   new group:  ARRIVING -> ARRIVED (by TAKE_ROWS) -> SERVING, or from any of those two to GONE
//
// FS_DELAY: another file system leaves this group at the moment. FS_INVAL: no file system is named.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct SetResidenceOp {
  using Request = pb::SetResidence;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
