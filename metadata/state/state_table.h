// Opens and lock states: their records and every index that leads to them, kept in step.
#pragma once

#include <optional>
#include <vector>

#include "metadata/contract/stateid.h"
#include "metadata/state/context.h"
#include "proto/records.pb.h"

namespace openefs::metadata {

class RangeRemover;  // metadata/state/lock_table.h

// For a new state or delegation: no other one of the group ever had it.
uint64_t NextStateId(OperationContext& context);

struct HeldState {
  uint64_t id = 0;
  pb::StateRecord record;
};

HeldState LoadState(const Transaction& txn, uint64_t id);
// At most kMaxStatesPerClient.
std::vector<uint64_t> OpensOfClient(const Transaction& txn, uint64_t client_id);

// The state that `stateid` names: an ordinary one or the current stateid. FS_OK, FS_BAD_STATEID
// (unknown, another client's, another kind's, a seqid of the future) or FS_OLD_STATEID, as
// RFC 8881 8.2.4 says.
pb::FsError FindState(const OperationContext& context, const pb::Stateid& stateid,
                      HeldState* state);
// The same for an open, or a lock state, of `file`; a state of another file is FS_BAD_STATEID.
pb::FsError FindStateOfFile(const OperationContext& context, const pb::Stateid& stateid,
                            pb::StateRecord::Kind kind, const pb::FileRef& file, HeldState* state);

// The one open (or lock state) that an owner has on a file.
std::optional<HeldState> FindByOwner(const Transaction& txn, pb::StateRecord::Kind kind,
                                     uint64_t client_id, const std::string& owner,
                                     const pb::FileRef& file);

bool SameFile(const pb::FileRef& a, const pb::FileRef& b);

// The stateid of a state as it stands, in this context's group.
pb::Stateid StateidOf(const HeldState& state);

// Adds a state with all its indices and sets its id. FS_DQUOT, or FS_RESOURCE for NFSv4.0: the
// client has kMaxStatesPerClient.
pb::FsError InsertState(OperationContext& context, HeldState* state);

// Writes a state back whose seqid, shares or lock count changed.
void UpdateState(Transaction& txn, const HeldState& state);

// For a migration, which brings counts, owners, denials and ranges as rows of their own: the record
// comes or goes with the indices that lead to it. States may come and go in any order.
void AdoptState(Transaction& txn, const HeldState& state);
void ForgetState(Transaction& txn, const HeldState& state);

enum class OpenEnd {
  kClosed,
  kLost,  // with its client's state: the client may want the file back
};

// Removes an open with the lock states that came from it. What becomes of a file that was unlinked
// and has no other opens, metadata/state/orphans.h says. False: that was too much for one entry;
// some lock states are gone, and the open is still there.
[[nodiscard]] bool RemoveOpen(OperationContext& context, const HeldState& open, OpenEnd end);

// Removes a lock state and the ranges it holds.
void RemoveLockState(OperationContext& context, const HeldState& lock);

// Removes the delegations, opens and locks of a client. False: some are left, because that was too
// much for one entry.
[[nodiscard]] bool RemoveStatesOfClient(OperationContext& context, uint64_t client_id,
                                        RangeRemover* ranges);

}  // namespace openefs::metadata
