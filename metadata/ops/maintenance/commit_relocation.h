// Points the tracked rows of a blob at its copy, in as many entries as that takes. Blobs are
// immutable, so clients' writes never conflict. WriteResult.kept_blob says whether the copy is
// used; one that is not goes to the collect queue. FS_INVAL: a malformed key or source.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct CommitRelocationOp {
  using Request = pb::CommitRelocation;
  static constexpr bool kMutating = true;
  static constexpr bool kInSystemGroup = false;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
