// What read delegations mean to operations (RFC 8881 10.4). A client that has one of a file opens,
// reads and closes it without asking, because it is told before anything of the file changes:
//
//   a change, while others hold delegations -> FS_DELAY; the log has which ones are recalled
//     -> front-ends find them (LIST_RECALLS) and call the clients, which give them back
//     -> the change is tried again and happens; after a lease it revokes what is still out
//
// While the recall is young the leader tries again, and the client sees no FS_DELAY (RecallWait).
//
// The inode counts its delegations, so that a file without any costs no further look.
#pragma once

#include <string>
#include <vector>

#include "metadata/state/context.h"
#include "metadata/state/inode.h"

namespace openefs::metadata {

// What it takes to revoke all delegations of a file.
inline constexpr uint64_t kRowsOfDelegations = 4'096;

// Before an operation changes anything of a file. FS_DELAY: another client holds a delegation and
// has time to give it back; the operation has to end with that. May store the inode.
[[nodiscard]] pb::FsError YieldDelegations(OperationContext& context, Inode* inode);
// Before a file loses a name. With the last one the caller's own delegation counts, too: what a
// client has opened by that alone would be lost, for nobody here knows of it.
[[nodiscard]] pb::FsError YieldName(OperationContext& context, Inode* inode);

// The driver's part: notes in the log that the delegations of a file are to be given back. Those of
// clients whose lease ran out are revoked at once.
void RecallDelegations(OperationContext& context, const pb::FileRef& file);

// Of a segment that the leader may hold through a recall.
struct RecallWait {
  struct Conflict {
    pb::FileRef file;
    bool spares_own = false;
  };

  uint32_t max_age_ms = 0;               // nobody waits for an older recall
  std::vector<Conflict> conflicts = {};  // of the current operation
  std::vector<std::string> rows = {};    // keys of the recalls to wait for
};

// The driver's part, after RecallDelegations. If only young recalls are in the operation's way, it
// leaves the operation unfinished, so that no slot or owner keeps its FS_DELAY.
void PauseForRecalls(OperationContext& context);

// Gives a delegation to the client that has just opened the file, if the request allows that and
// nobody is about to change the file.
void OfferDelegation(OperationContext& context, const pb::Open& request, Inode* inode,
                     pb::OpenResult* answer);

// Removes one, revoked or not.
void EndDelegation(OperationContext& context, uint64_t id);
// The file loses its last name and is not changed by anybody who waits: its file system goes.
void EndDelegationsOfFile(OperationContext& context, Inode* inode);
// False: some are left, because that was too much for one entry.
[[nodiscard]] bool EndDelegationsOfClient(OperationContext& context, uint64_t client_id);

}  // namespace openefs::metadata
