// Files without a name. A client may go on using a file that was unlinked while it had it open
// (OPEN promises so: OPEN4_RESULT_PRESERVE_UNLINKED, RFC 8881 18.16.3), so such a file is an orphan
// until its last CLOSE. A client that loses its state without having asked for that (its lease ran
// out while another wanted its lock, or a second host has the same name) opens its files anew by
// their handles. So an orphan that somebody had open who lost it is kept for a day, whoever opens
// and closes it meanwhile: nobody can tell whether all who lost it are back.
#pragma once

#include "metadata/state/context.h"
#include "metadata/state/inode.h"

namespace openefs::metadata {

// As long as a silent client may keep its state (kMaxCourtesyMs).
inline constexpr uint64_t kKeepOrphansMs = 24ull * 60 * 60 * 1000;

// After an open of the file was closed. Frees an orphan that nobody has open any more, unless it is
// kept. A step frees nothing, because it may be lost: it leaves the orphan to FreeKeptOrphans.
void ReleaseOrphan(OperationContext& context, const pb::FileRef& file);
// After an open of the file went with its client's state. Keeps an orphan for kKeepOrphansMs.
void KeepOrphan(OperationContext& context, const pb::FileRef& file);
// Whether a client may have the file open by a delegation that was revoked, unknown to the server.
bool MayBeOpenByDelegation(const OperationContext& context, const Inode& inode);
// Before an open is added to a file. Under rules before kRulesWholeDay it ends an orphan's day.
void ReopenOrphan(OperationContext& context, const Inode& inode);

// For a transfer that brings a file without a name. It is freed once nobody has it open.
void AdoptOrphan(Transaction& txn, const Inode& inode);
// For a transfer that removes an orphan, or gives it a name again.
void ForgetOrphan(Transaction& txn, const Inode& inode);

// Frees orphans that were kept long enough, but for those that others have open: their last CLOSE
// frees them. False: there are more.
[[nodiscard]] bool FreeKeptOrphans(OperationContext& context);
// Frees all kept orphans of a file system. False: there are more.
[[nodiscard]] bool FreeKeptOrphansOf(OperationContext& context, FileSystemId fs);

}  // namespace openefs::metadata
