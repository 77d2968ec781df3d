// Clients and sessions: their records and indices, kept in step.
#pragma once

#include <optional>
#include <string>

#include "metadata/state/context.h"
#include "metadata/state/state_table.h"
#include "proto/records.pb.h"

namespace openefs::metadata {

std::optional<pb::ClientRecord> FindClient(const Transaction& txn, uint64_t client_id);
void PutClient(Transaction& txn, const pb::ClientRecord& client);

// Clients of all minor versions share one range of ids, but not what can be done with them: for one
// version another's client does not exist. Unset also if there is none.
std::optional<pb::ClientRecord> FindSessionsClient(const Transaction& txn, uint64_t client_id);
std::optional<pb::ClientRecord> FindMinorZeroClient(const Transaction& txn, uint64_t client_id);

// Each record is in one of the two counts: see ClientRecord.counts_as_guest.
uint64_t CountClients(const Transaction& txn);
uint64_t CountGuests(const Transaction& txn);

// Max I/O: notes for the other shards that the client has ended, or one of its sessions. `id` is
// of whichever it is.
void NoteEnd(Transaction& txn, const pb::ClientRecord& client, const std::string& id);

// The incarnations of an owner; all zero for a new one.
pb::ClientOwnerRecord FindOwner(const Transaction& txn, const std::string& owner_id);
// Writes them back, or removes the row once there is none.
void PutOwner(Transaction& txn, const std::string& owner_id, const pb::ClientOwnerRecord& owner);

// Adds an unconfirmed client under an id that was never used, and counts it. FS_DELAY: there are
// kMaxClients and none of them has lapsed. The caller links it to its owner.
pb::FsError InsertClient(OperationContext& context, pb::ClientRecord* client);

// Adds an unconfirmed client, which takes the place of an older unconfirmed one of its owner.
// Errors as InsertClient.
pb::FsError InsertIncarnation(OperationContext& context, pb::ClientRecord* client);

// The incarnation takes over from the one before, whose state ends here. The caller writes its
// record. Returns the clash if the one before was another host with the same name.
std::optional<pb::NameClash> ConfirmIncarnation(OperationContext& context,
                                                pb::ClientRecord* client);

// Whether Linux sends this verifier to discard its state, rather than after a reboot.
bool IsToPurge(uint64_t verifier);

// Notes in `client` that it replaces `before`. Returns the clash if they are two hosts.
std::optional<pb::NameClash> LookForClash(const pb::ClientRecord& before, pb::ClientRecord* client);

// Another principal may have an owner's name once there is nothing to lose (RFC 8881 18.35.4 case
// 3, RFC 7530 9.1.2).
bool MayBeTaken(const OperationContext& context, const pb::ClientRecord& client);

// Whether a client holds opens, locks or delegations.
bool HoldsState(const OperationContext& context, uint64_t client_id);

// The file system of the client's export. Of a client that is older than migrations it is known
// only by what the client holds and by the results that are kept for it; 0: it has neither.
FileSystemId FileSystemOfClient(const Transaction& txn, const pb::ClientRecord& client);

// Notes the file system in the record of such a client. Nothing happens to others.
void LabelClient(Transaction& txn, FileSystemId fs, uint64_t client_id);

// Adds the record of a client whose file system migrates to this group; the caller adds its other
// rows. FS_EXIST: its id or its owner is taken. FS_DQUOT: there are kMaxClients, or kMaxGuests.
pb::FsError AdoptClient(OperationContext& context, const pb::ClientRecord& client);

// Removes a client's record and its place under its owner; the caller removes its other rows.
void ForgetClient(OperationContext& context, const pb::ClientRecord& client);

// Removes a client with everything it has: sessions, slots, opens, locks, its place under its
// owner. Nothing happens if it does not exist, or the group does not serve its file system. Where
// it has more opens and locks than one entry may remove, the rest is left to PurgeClients; until
// then nobody can act by them, and they are in nobody's way (IsGone).
void RemoveClient(OperationContext& context, uint64_t client_id);
// The same for one of several.
void RemoveClient(OperationContext& context, uint64_t client_id, RangeRemover* ranges);

// NFSv4.0: whether a client that is not there was there once (RFC 7530 9.6.3.2): by its id, or by
// the last 16 bits of the id of one of the last 65,536 clients.
bool WasClient(const OperationContext& context, uint64_t client_id);
bool WasClientOfTag(const OperationContext& context, uint32_t tag);

// Whether opens and locks of this client are of no effect any more.
bool IsGone(const Transaction& txn, uint64_t client_id);

// Goes on removing what RemoveClient left. False: there is more.
[[nodiscard]] bool PurgeClients(OperationContext& context);

// The client's sessions may open files from now on: it has nothing to reclaim.
void EndReclaim(Transaction& txn, uint64_t client_id);

// Marks a session that comes through several front-ends. False: there is none.
bool ShareSession(Transaction& txn, const std::string& session_id);

// A slot of the session's back channel that no front-end had before: requests in it can be counted
// from 1. Unset: there is no such session.
std::optional<uint32_t> TakeCallbackSlot(Transaction& txn, const std::string& session_id);

// Removes a session with its slots and takes it from its client's count.
void RemoveSession(Transaction& txn, const std::string& session_id);
// The same for all sessions of a client.
void RemoveSessions(Transaction& txn, uint64_t client_id);

}  // namespace openefs::metadata
