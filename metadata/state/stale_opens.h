// Opens of files that have gone without becoming orphans: with their snapshot, or in a restore.
#pragma once

#include "metadata/state/context.h"

namespace openefs::metadata {

// Ends the opens and locks of the files with ids in [begin, end) (FileIdOf). False: it has to
// pause, and goes on when it is called again.
[[nodiscard]] bool EndOpensOfFiles(OperationContext& context, FileSystemId fs, uint64_t begin,
                                   uint64_t end);

}  // namespace openefs::metadata
