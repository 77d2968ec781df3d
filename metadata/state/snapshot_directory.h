// `.snapshot`: a directory without rows, below every live directory. It has an entry for each named
// snapshot in which that directory exists, if snapshot_ancestry.h permits.
#pragma once

#include <optional>

#include "metadata/state/inode.h"

namespace openefs::metadata {

// It has the owner and the read and search permissions of the directory above.
pb::InodeRecord SnapshotDirectoryOf(const pb::InodeRecord& parent, const pb::SnapshotHead& head);

// Whether `name`, which `directory` has no entry for, means `.snapshot`.
bool NamesSnapshotDirectory(const OperationContext& context, const Inode& directory,
                            absl::string_view name);

// What a name without an entry leads to: `.snapshot`, or a snapshot in it.
std::optional<pb::FileRef> FindVirtualName(const OperationContext& context, const Inode& directory,
                                           absl::string_view name);
// The way back from those two. Without a value: the parent is that of the directory's record.
std::optional<pb::FileRef> FindVirtualParent(const Inode& directory);

}  // namespace openefs::metadata
