// Decides whether a directory's `.snapshot` shows a snapshot. Entering a snapshot there bypasses
// the directories that were above, so a move must not open what they kept closed:
//
//   1. In the snapshot, the directory lies at or below the path of the caller's access point.
//   2. Each ancestor in the snapshot that not everybody could search is still an ancestor.
//
// The caller's uid plays no part, because all users of a mount share its cache of names.
#pragma once

#include <optional>

#include "metadata/state/inode.h"

namespace openefs::metadata {

// Whether the entries of `directory` are subject to the check.
bool NeedsAncestryCheck(const OperationContext& context, const pb::FileRef& directory);

// `entry` is an entry of `.snapshot`.
pb::AncestryCheck BeginAncestryCheck(const pb::FileRef& entry);

// Returns the shard in which the check continues, or nothing once it is decided.
std::optional<uint16_t> AdvanceAncestryCheck(const OperationContext& context,
                                             pb::AncestryCheck* check);

// On Max I/O the operation must have completed the check on its way through the shards.
bool PassesAncestryCheck(const OperationContext& context, const pb::FileRef& entry);

}  // namespace openefs::metadata
