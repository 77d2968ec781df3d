// LIST_MERGES for one of several control nodes (work_share.h). The position in a file belongs to
// the caller, which gets it as a MergeScan and sends it back with later lists.
//
// The node that has a file's first stripe is its owner. Only the owner ends a pass, after a scan of
// the whole file that finds nothing. A file that clients are changing is not divided.
#pragma once

#include <string>

#include "metadata/ops/maintenance/work_share.h"
#include "metadata/ops/operation.h"

namespace openefs::metadata {

// From the key `begin` of the merge queue on.
void ListMergeShare(const OperationContext& context, const pb::ListMerges& request,
                    const std::string& begin, pb::MergesResult* list);

}  // namespace openefs::metadata
