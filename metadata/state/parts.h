// Spread directories (common/shards.h). Such a directory keeps the names that it had, and takes no
// new one: each goes to the part that its hash chooses. A part has the directory's generation,
// mode, ACLs and owner, so operations take it for the directory.
#pragma once

#include "metadata/state/inode.h"

namespace openefs::metadata {

// A directory is spread when it has so many entries and gets a thousand more within a second.
inline constexpr uint64_t kEntriesToSpread = 50'000;

// After a name was added. Tells the sender of the segment when the directory should be spread.
void WatchGrowth(OperationContext& context, Inode* directory);

// The part in the segment's shard. It is not stored yet.
Inode NewPart(const OperationContext& context, const Inode& directory);

}  // namespace openefs::metadata
