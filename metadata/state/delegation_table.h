// Read delegations (RFC 8881 10.4) and every index that leads to them, kept in step. What they mean
// to operations stands in metadata/state/delegations.h.
#pragma once

#include <optional>
#include <vector>

#include "metadata/state/context.h"
#include "proto/records.pb.h"

namespace openefs::metadata {

struct Delegation {
  uint64_t id = 0;
  pb::DelegationRecord record;
};

// The delegation that `stateid` names. FS_BAD_STATEID: there is none, or it is another client's.
// FS_DELEG_REVOKED: it was revoked; `delegation` is set.
pb::FsError FindDelegation(const OperationContext& context, const pb::Stateid& stateid,
                           Delegation* delegation);
// Whether the client holds one of that file.
bool HoldsDelegation(const Transaction& txn, uint64_t client_id, const pb::FileRef& file);
std::optional<Delegation> FindHeldDelegation(const Transaction& txn, uint64_t client_id,
                                             const pb::FileRef& file);

// At most kMaxDelegationsPerFile.
std::vector<Delegation> DelegationsOfFile(const Transaction& txn, const pb::FileRef& file);
// Also revoked ones; at most kMaxDelegationsPerClient.
std::vector<uint64_t> DelegationsOfClient(const Transaction& txn, uint64_t client_id);
Delegation LoadDelegation(const Transaction& txn, uint64_t id);

pb::ClientDelegationsRecord CountDelegations(const Transaction& txn, uint64_t client_id);

// To the group's total, for clients that come or go with their file system.
void AddToHeldDelegations(Transaction& txn, int64_t change);

// Adds a delegation and sets its id.
void InsertDelegation(OperationContext& context, Delegation* delegation);
// It is to be given back until then.
void NoteRecall(Transaction& txn, uint64_t until_ms, Delegation delegation);
// The file forgets it. Its client finds it until it has taken leave of it.
void RevokeDelegation(Transaction& txn, Delegation delegation);
void RemoveDelegation(Transaction& txn, const Delegation& delegation);

}  // namespace openefs::metadata
