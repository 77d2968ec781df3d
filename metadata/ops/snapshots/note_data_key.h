// Remembers the newest version of the data key beside the data that it encrypts.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct NoteDataKeyOp {
  using Request = pb::NoteDataKey;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
