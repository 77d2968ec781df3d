// A CLONE that is too long for one entry stages its extents beyond the target's end, dead under a
// cut (extents.h). Its last entry removes the cut, so readers and snapshots see all or nothing.
//
// The progress is kept in the target's row of the purge queue. The purge skips that row while the
// clone is running, and frees the extents of an abandoned one like those of any truncation.
#pragma once

#include <cstdint>
#include <optional>

#include "metadata/schema/extents.h"

namespace openefs::metadata {

// Outlasts an election, and the 15 seconds for which Linux backs off after NFS4ERR_DELAY.
inline constexpr uint64_t kCloneStepTimeoutMs = 60'000;

std::optional<pb::StagedClone> FindStagedClone(const FileData& target);
// Whether it may still succeed: its last step was recent, and no client has changed the target.
bool IsCloneRunning(const FileData& target, const pb::StagedClone& clone);

// The caller of these stores the inode afterwards.

// The target has no cut, and ends at or before `offset`.
void BeginStagedClone(const FileData& target, uint64_t offset);
// After each step but the last.
void SaveStagedClone(const FileData& target, pb::StagedClone clone);
// The staged extents become part of the file. The caller sets the size.
void CommitStagedClone(const FileData& target);

// Leaves the staged extents to the purge.
void AbandonStagedClone(const FileData& target);

}  // namespace openefs::metadata
