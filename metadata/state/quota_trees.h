// The labels of directory quotas. An inode is charged to the quota that its label names; a root has
// its own number. Every other entry has its directory's label, unless it is a hard link or stands
// at or after the directory's `unlabelled_from`, which puts the directory into a queue.
#pragma once

#include "metadata/state/inode.h"

namespace openefs::metadata {

inline bool NeedsLabel(const Inode& directory, const Inode& entry) {
  return entry.record.tree() != directory.record.tree() && entry.record.tree() != entry.id;
}

// Queues a directory whose label changes. The caller stores the inode.
void SetLabel(InodeId tree, Inode* inode);

// Before RENAME or LINK adds `entry` to `directory` at `cookie` (0: CookieOfNewEntry). The caller
// stores both.
void LabelMovedEntry(uint64_t cookie, Inode* directory, Inode* entry);

// FS_XDEV: `a` is under another directory quota than the directory `b`. Labels are incomplete while
// a quota is counted or deleted, so its tree is then part of the one around it.
[[nodiscard]] pb::FsError CheckSameTree(const OperationContext& context, const Inode& a,
                                        const Inode& b);

}  // namespace openefs::metadata
