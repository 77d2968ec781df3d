#include "metadata/state/state_table.h"

#include <algorithm>
#include <vector>

#include "common/check.h"
#include "common/shards.h"
#include "common/snapshots.h"
#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/state/budget.h"
#include "metadata/state/delegations.h"
#include "metadata/state/limits.h"
#include "metadata/state/lock_table.h"
#include "metadata/state/open_files.h"
#include "metadata/state/orphans.h"
#include "metadata/state/owner_table.h"

namespace openefs::metadata {
namespace {

constexpr uint64_t kCounterStartMask = (uint64_t{1} << 62) - 1;

uint32_t ShardTagOf(uint64_t client_id) { return kOnlyShardTag + ShardOfClient(client_id); }

std::string OwnersKeyOf(const pb::StateRecord& record) {
  return keys::StateByOwner(record.client_id(), record.kind(), record.file().fs_id(),
                            FileIdOf(record.file()), record.owner());
}

// The rows without a value that lead to a state, but for that of its denials.
std::vector<std::string> LinksTo(const HeldState& state) {
  const pb::StateRecord& record = state.record;
  std::vector<std::string> links = {
      keys::StateByClient(record.client_id(), state.id),
      record.kind() == pb::StateRecord::OPEN
          ? keys::StateByFile(record.file().fs_id(), FileIdOf(record.file()), state.id)
          : keys::LockStateByOpen(record.open_state(), state.id)};
  if (record.counted()) links.push_back(LinkOfOwner(record, state.id));
  return links;
}

// Of a new state, whose id nothing had before.
void PutIndices(Transaction& txn, const HeldState& state) {
  const pb::StateRecord& record = state.record;
  const pb::FileRef& file = record.file();
  txn.PutUnused(keys::StateByClient(record.client_id(), state.id), "");
  txn.Put(OwnersKeyOf(record), EncodeU64(state.id));
  LinkToOwner(txn, record, state.id);
  if (record.kind() == pb::StateRecord::OPEN) {
    txn.PutUnused(keys::StateByFile(file.fs_id(), FileIdOf(file), state.id), "");
    if (record.share_deny() != 0) {
      txn.PutUnused(keys::DenyByFile(file.fs_id(), FileIdOf(file), state.id), "");
    }
  } else {
    txn.PutUnused(keys::LockStateByOpen(record.open_state(), state.id), "");
  }
}

void DeleteRecordAndIndices(Transaction& txn, const HeldState& state) {
  const pb::StateRecord& record = state.record;
  const pb::FileRef& file = record.file();
  txn.Delete(keys::State(state.id));
  txn.Delete(keys::StateByClient(record.client_id(), state.id));
  txn.Delete(OwnersKeyOf(record));
  UnlinkFromOwner(txn, record, state.id);
  if (record.kind() == pb::StateRecord::LOCK) {
    txn.Delete(keys::LockStateByOpen(record.open_state(), state.id));
    return;
  }
  txn.Delete(keys::StateByFile(file.fs_id(), FileIdOf(file), state.id));
  if (record.share_deny() != 0) {
    txn.Delete(keys::DenyByFile(file.fs_id(), FileIdOf(file), state.id));
  }
}

// How many lock states came from an open stands in its record, so that a CLOSE without any looks
// for none.
void CountLockState(Transaction& txn, const HeldState& lock, int change) {
  HeldState open = LoadState(txn, lock.record.open_state());
  const int64_t count = int64_t{open.record.lock_states()} + change;
  OPENEFS_CHECK(count >= 0);
  open.record.set_lock_states(static_cast<uint32_t>(count));
  txn.PutRecord(keys::State(open.id), open.record);
}

void ReleaseUsage(Transaction& txn, uint64_t client_id) {
  pb::ClientUsageRecord usage;
  OPENEFS_CHECK(txn.GetRecord(keys::ClientUsage(client_id), &usage));
  OPENEFS_CHECK(usage.states() > 0);
  usage.set_states(usage.states() - 1);
  txn.PutRecord(keys::ClientUsage(client_id), usage);
}

// States that are to be removed: the transaction may be changed while going through them.
struct Found {
  std::vector<uint64_t> ids;
  bool all = false;
};

// As many as may be removed before the operation has to pause, and at least one. `id_of` tells a
// state from its row in an index.
template <typename IdOf>
Found FindStates(const OperationContext& context, const std::string& prefix, IdOf id_of) {
  constexpr uint64_t kLeastRowsOfRemoval = 8;
  const uint64_t left = context.pause_at - std::min(context.pause_at, context.txn.rows());
  const uint64_t limit = left / kLeastRowsOfRemoval + 1;
  Found found;
  auto it = context.txn.Scan(prefix, PrefixEnd(prefix));
  for (; it->Valid() && found.ids.size() < limit; it->Next()) found.ids.push_back(id_of(*it));
  found.all = !it->Valid();
  return found;
}

void RemoveLockStateWith(RangeRemover* ranges, Transaction& txn, const HeldState& lock) {
  OPENEFS_CHECK(lock.record.kind() == pb::StateRecord::LOCK);
  ranges->Remove(lock);
  DeleteRecordAndIndices(txn, lock);
  CountLockState(txn, lock, -1);
  ReleaseUsage(txn, lock.record.client_id());
}

// False: some are left.
bool RemoveLockStates(OperationContext& context, const Found& locks, RangeRemover* ranges) {
  for (const uint64_t id : locks.ids) {
    if (id != locks.ids.front() && MustPause(context)) return false;
    RemoveLockStateWith(ranges, context.txn, LoadState(context.txn, id));
  }
  return locks.all;
}

bool RemoveLockStatesOf(OperationContext& context, const HeldState& open) {
  const std::string prefix = keys::LockStatesOfOpen(open.id);
  const Found locks = FindStates(context, prefix, [&prefix](const KvIterator& row) {
    return DecodeU64(row.Key().substr(prefix.size()));
  });
  RangeRemover ranges(&context);
  return RemoveLockStates(context, locks, &ranges);
}

Found FindStatesOfClient(const OperationContext& context, uint64_t client_id,
                         pb::StateRecord::Kind kind) {
  return FindStates(context, keys::StatesOfOwners(client_id, static_cast<uint8_t>(kind)),
                    [](const KvIterator& row) { return DecodeU64(row.Value()); });
}

// RFC 8881 8.2.2: seqids are compared as serial numbers, because they wrap around. In NFSv4.0, 0 is
// an old one (RFC 7530 9.1.4.4).
pb::FsError CompareSeqid(const OperationContext& context, uint32_t given, uint32_t current) {
  if (given == current) return pb::FS_OK;
  if (given == 0) return context.counts_owners ? pb::FS_OLD_STATEID : pb::FS_OK;
  return static_cast<int32_t>(given - current) > 0 ? pb::FS_BAD_STATEID : pb::FS_OLD_STATEID;
}

}  // namespace

// State ids begin at a random number, so that those of a cluster formatted anew do not meet old
// ones.
uint64_t NextStateId(OperationContext& context) {
  if (context.environment.step != nullptr) return context.environment.step->next_id++;
  std::string stored;
  uint64_t id = context.txn.Get(keys::StateCounter(), &stored)
                    ? DecodeU64(stored)
                    : (context.environment.NextRandom() & kCounterStartMask) + 1;
  context.txn.Put(keys::StateCounter(), EncodeU64(id + 1));
  return id;
}

HeldState LoadState(const Transaction& txn, uint64_t id) {
  HeldState state;
  state.id = id;
  OPENEFS_CHECK(txn.GetRecord(keys::State(id), &state.record));
  return state;
}

std::vector<uint64_t> OpensOfClient(const Transaction& txn, uint64_t client_id) {
  const std::string prefix = keys::StatesOfOwners(client_id, pb::StateRecord::OPEN);
  std::vector<uint64_t> ids;
  for (auto it = txn.Scan(prefix, PrefixEnd(prefix)); it->Valid(); it->Next()) {
    ids.push_back(DecodeU64(it->Value()));
  }
  return ids;
}

pb::FsError FindState(const OperationContext& context, const pb::Stateid& stateid,
                      HeldState* state) {
  ParsedStateid parsed = ParseStateid(stateid);
  // NFSv4.0 has no current stateid.
  if (parsed.kind == StateidClass::kCurrent && !context.counts_owners &&
      context.registers.has_current_stateid()) {
    parsed = ParseStateid(context.registers.current_stateid());
  }
  if (parsed.kind != StateidClass::kOrdinary || parsed.shard != ShardTagOf(context.client_id)) {
    return pb::FS_BAD_STATEID;
  }
  state->id = parsed.state;
  if (!context.txn.GetRecord(keys::State(parsed.state), &state->record)) {
    return pb::FS_BAD_STATEID;
  }
  if (state->record.kind() != parsed.state_kind || state->record.client_id() != context.client_id) {
    return pb::FS_BAD_STATEID;
  }
  return CompareSeqid(context, parsed.seqid, state->record.seqid());
}

pb::FsError FindStateOfFile(const OperationContext& context, const pb::Stateid& stateid,
                            pb::StateRecord::Kind kind, const pb::FileRef& file, HeldState* state) {
  pb::FsError error = FindState(context, stateid, state);
  if (error != pb::FS_OK) return error;
  const bool fits = state->record.kind() == kind && SameFile(state->record.file(), file);
  return fits ? pb::FS_OK : pb::FS_BAD_STATEID;
}

std::optional<HeldState> FindByOwner(const Transaction& txn, pb::StateRecord::Kind kind,
                                     uint64_t client_id, const std::string& owner,
                                     const pb::FileRef& file) {
  std::string id;
  if (!txn.Get(keys::StateByOwner(client_id, kind, file.fs_id(), FileIdOf(file), owner), &id)) {
    return std::nullopt;
  }
  return LoadState(txn, DecodeU64(id));
}

bool SameFile(const pb::FileRef& a, const pb::FileRef& b) {
  return a.fs_id() == b.fs_id() && FileIdOf(a) == FileIdOf(b) && a.generation() == b.generation();
}

pb::Stateid StateidOf(const HeldState& state) {
  pb::Stateid stateid = MakeStateid(state.record.kind(), ShardTagOf(state.record.client_id()),
                                    state.id, state.record.seqid());
  if (state.record.counted()) {
    stateid.set_client_tag(static_cast<uint16_t>(state.record.client_id()));
  }
  return stateid;
}

pb::FsError InsertState(OperationContext& context, HeldState* state) {
  const uint64_t client_id = state->record.client_id();
  pb::ClientUsageRecord usage;
  (void)context.txn.GetRecord(keys::ClientUsage(client_id), &usage);  // none yet: all zero
  if (usage.states() >= kMaxStatesPerClient)
    return context.counts_owners ? pb::FS_RESOURCE : pb::FS_DQUOT;
  usage.set_states(usage.states() + 1);
  context.txn.PutRecord(keys::ClientUsage(client_id), usage);
  state->id = NextStateId(context);
  if (context.counts_owners) {
    state->record.set_counted(true);
    state->record.set_unconfirmed(context.owner_is_new);
    state->record.set_opened_by(context.credentials.uid());
  }
  PutIndices(context.txn, *state);
  context.txn.PutUnused(keys::State(state->id), state->record.SerializeAsString());
  if (state->record.kind() == pb::StateRecord::LOCK) CountLockState(context.txn, *state, 1);
  return pb::FS_OK;
}

void UpdateState(Transaction& txn, const HeldState& state) {
  const pb::StateRecord& record = state.record;
  txn.PutRecord(keys::State(state.id), record);
  if (record.kind() != pb::StateRecord::OPEN) return;
  std::string deny_key = keys::DenyByFile(record.file().fs_id(), FileIdOf(record.file()), state.id);
  if (record.share_deny() != 0) {
    txn.Put(std::move(deny_key), "");
  } else if (txn.Contains(deny_key)) {
    txn.Delete(std::move(deny_key));
  }
}

void AdoptState(Transaction& txn, const HeldState& state) {
  txn.PutRecord(keys::State(state.id), state.record);
  txn.Put(OwnersKeyOf(state.record), EncodeU64(state.id));
  for (std::string& link : LinksTo(state)) txn.Put(std::move(link), "");
}

// The owner's next state of the same file may have come already.
void ForgetState(Transaction& txn, const HeldState& state) {
  txn.Delete(keys::State(state.id));
  std::string owners_key = OwnersKeyOf(state.record);
  if (std::string id; txn.Get(owners_key, &id) && id == EncodeU64(state.id)) {
    txn.Delete(std::move(owners_key));
  }
  for (std::string& link : LinksTo(state)) txn.Delete(std::move(link));
}

bool RemoveOpen(OperationContext& context, const HeldState& open, OpenEnd end) {
  OPENEFS_CHECK(open.record.kind() == pb::StateRecord::OPEN);
  if (open.record.lock_states() > 0 && !RemoveLockStatesOf(context, open)) return false;
  DeleteRecordAndIndices(context.txn, open);
  ReleaseUsage(context.txn, open.record.client_id());
  if (end == OpenEnd::kClosed) {
    ReleaseOrphan(context, open.record.file());
  } else {
    LoseOrphan(context, open.record.file(), open.record.client_id());
  }
  return true;
}

void RemoveLockState(OperationContext& context, const HeldState& lock) {
  RangeRemover ranges(&context);
  RemoveLockStateWith(&ranges, context.txn, lock);
}

// Locks before opens, which then have none.
bool RemoveStatesOfClient(OperationContext& context, uint64_t client_id, RangeRemover* ranges) {
  if (MustPause(context) || !EndDelegationsOfClient(context, client_id)) return false;
  const Found locks = FindStatesOfClient(context, client_id, pb::StateRecord::LOCK);
  if (!RemoveLockStates(context, locks, ranges)) return false;
  const Found opens = FindStatesOfClient(context, client_id, pb::StateRecord::OPEN);
  for (const uint64_t id : opens.ids) {
    if (MustPause(context)) return false;
    if (!RemoveOpen(context, LoadState(context.txn, id), OpenEnd::kLost)) return false;
  }
  if (!opens.all) return false;
  return context.environment.rules < kRulesMinorZero || RemoveOwnersOfClient(context, client_id);
}

bool FileHasOpens(const Transaction& txn, const pb::FileRef& file) {
  const std::string prefix = keys::StatesOfFile(file.fs_id(), FileIdOf(file));
  return txn.Scan(prefix, PrefixEnd(prefix))->Valid();
}

bool ClientHasOpen(const Transaction& txn, uint64_t client_id, const pb::FileRef& file) {
  const std::string prefix =
      keys::StateByOwner(client_id, pb::StateRecord::OPEN, file.fs_id(), FileIdOf(file), "");
  return txn.Scan(prefix, PrefixEnd(prefix))->Valid();
}

}  // namespace openefs::metadata
