// Files without a name. A client may go on using a file that was unlinked while it had it open
// (OPEN promises so: OPEN4_RESULT_PRESERVE_UNLINKED, RFC 8881 18.16.3), so such a file is an orphan
// until its last CLOSE.
//
// Linux opens a name by the handle that it has cached, and looks the name up again only after
// NFS4ERR_STALE. A client that could reach an orphan so would read old data, and its writes would
// vanish. Therefore an orphan is stale to every client that does not hold it, however long its rows
// stay, and only its *remover* can open it again: no other host's cache knows that the name is
// gone.
//
// The promise above keeps Linux from renaming a file that it removes while it has it open. So if
// the remover loses its state (its lease ran out while another wanted its lock, or a second host
// has the same name), the file is *kept* for it for a day, as the renamed file would have been.
//
// A file that a client in doubt may have open (doubts.h) is kept too, for that client's reclaim
// alone.
//
// Before kRulesStaleOrphans every client can reach an orphan, and it is kept for any that lost it.
#pragma once

#include "metadata/state/context.h"
#include "metadata/state/inode.h"

namespace openefs::metadata {

// As long as a silent client may keep its state (kMaxCourtesyMs).
inline constexpr uint64_t kKeepOrphansMs = 24ull * 60 * 60 * 1000;
// While disks are nearly full. A client that is running recovers its state within a lease.
inline constexpr uint64_t kKeepOrphansBrieflyMs = 10ull * 60 * 1000;

enum class OrphanUse { kAny, kOpen };
// Whether the caller gets FS_STALE for the file. False for every file that has a name.
bool IsStaleOrphan(const OperationContext& context, const Inode& inode, OrphanUse use);
// The error for a handle of such a file: FS_STALE, unless the client may yet reclaim the file. Then
// FS_OK for the segment that does, and FS_DELAY for all others.
pb::FsError ErrorOfStaleOrphan(const OperationContext& context, const Inode& inode);

// Makes an orphan of a file whose last name `remover` has removed, and stores it. False: nobody
// needs the file, and the caller deletes it.
[[nodiscard]] bool MakeOrphan(OperationContext& context, uint64_t remover, Inode* inode);
// After an open of the file was closed. Frees an orphan that nobody has open any more, unless it is
// kept. A step may be lost, so it asks for the log: no quota may count a file that has gone.
void ReleaseOrphan(OperationContext& context, const pb::FileRef& file);
// After an open of the file went with the state of `client_id`.
void LoseOrphan(OperationContext& context, const pb::FileRef& file, uint64_t client_id);
// Keeps an orphan for kKeepOrphansMs.
void KeepOrphan(OperationContext& context, const pb::FileRef& file);
// Whether a client may have the file open by a delegation that was revoked, unknown to the server.
bool MayBeOpenByDelegation(const OperationContext& context, const Inode& inode);
// Before an open is added to a file. The remover's ends the keeping.
void ReopenOrphan(OperationContext& context, const Inode& inode);
// The same for an open that is reclaimed.
void ReclaimOrphan(OperationContext& context, const Inode& inode);
// By the group's time. 0: the orphan is not kept.
uint64_t OrphanKeptUntilMs(const Transaction& txn, const Inode& inode);

// For a transfer that brings a file without a name. It is freed once nobody has it open.
void AdoptOrphan(Transaction& txn, const Inode& inode);
// For a transfer that removes an orphan, or gives it a name again.
void ForgetOrphan(Transaction& txn, const Inode& inode);

// Frees orphans that were kept long enough, but for those that others have open: their last CLOSE
// frees them. False: there are more.
[[nodiscard]] bool FreeKeptOrphans(OperationContext& context, bool needs_space = false);
// Frees all kept orphans of a file system. False: there are more.
[[nodiscard]] bool FreeKeptOrphansOf(OperationContext& context, FileSystemId fs);

}  // namespace openefs::metadata
