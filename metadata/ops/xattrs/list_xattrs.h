// LISTXATTRS (RFC 8276 8.4.3): all names, which the front-end divides into pages. As in a local
// file system it needs no permission, so `ls -l` works on files that the user cannot read.
#pragma once

#include "common/limits.h"
#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct ListXattrsOp {
  using Request = pb::ListXattrs;
  static constexpr bool kMutating = false;
  static constexpr bool kInSystemGroup = false;
  static constexpr uint64_t kMaxRows = kMaxXattrsPerFile + kFewRows;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
