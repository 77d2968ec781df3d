// The open that an operation builds on.
#pragma once

#include "metadata/state/state_table.h"

namespace openefs::metadata {

// As FindStateOfFile for an open of the current file. An open that was lost with its front-end
// (metadata/state/leased_opens.h) is registered now, if the caller may read the file.
[[nodiscard]] pb::FsError FindOpen(OperationContext& context, const pb::Stateid& stateid,
                                   HeldState* open);

}  // namespace openefs::metadata
