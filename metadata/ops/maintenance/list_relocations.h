// The blobs of the relocation queue that are due. Each item goes to COMMIT_RELOCATION:
//   with a plan                  after its bytes were written as a blob
//   offset UINT64_MAX, no plan   without a blob, because a copy would gain nothing
// A last item with only a key says where to go on. Of `after` only the ids count, not the tag.
#pragma once

#include "metadata/ops/operation.h"

namespace openefs::metadata {

struct ListRelocationsOp {
  using Request = pb::ListRelocations;
  static constexpr bool kMutating = false;
  static constexpr bool kInSystemGroup = false;
  static pb::FsError Apply(OperationContext& context, const Request& request,
                           pb::OperationResult* result);
};

}  // namespace openefs::metadata
