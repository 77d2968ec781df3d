#include "metadata/state/owner_table.h"

#include "common/check.h"
#include "metadata/schema/keys.h"
#include "metadata/state/budget.h"
#include "metadata/state/limits.h"

namespace openefs::metadata {
namespace {

constexpr int64_t kNsPerMs = 1'000'000;

// An owner that closed its last file so long ago does not repeat that any more.
constexpr uint64_t kIdleOwnerMs = 5 * 60 * 1000;

// How many owners are looked at when there is no room, and how many of the idle ones go: with
// these, the next ones find room without looking.
constexpr size_t kOwnersLookedAt = 1'024;
constexpr size_t kOwnersRemoved = 256;

std::string KeyOf(const OwnerName& name) {
  return keys::StateOwner(name.client_id, static_cast<uint8_t>(name.kind), name.owner);
}

std::string StatesPrefix(const OwnerName& name) {
  return keys::StatesOfStateOwner(name.client_id, static_cast<uint8_t>(name.kind), name.owner);
}

pb::ClientUsageRecord UsageOfClient(const Transaction& txn, uint64_t client_id) {
  pb::ClientUsageRecord usage;
  (void)txn.GetRecord(keys::ClientUsage(client_id), &usage);  // none yet: all zero
  return usage;
}

void CountOpenOwner(Transaction& txn, const OwnerName& name, int change) {
  if (name.kind != pb::StateRecord::OPEN) return;
  pb::ClientUsageRecord usage = UsageOfClient(txn, name.client_id);
  const int64_t count = int64_t{usage.open_owners()} + change;
  OPENEFS_CHECK(count >= 0);
  usage.set_open_owners(static_cast<uint32_t>(count));
  txn.PutRecord(keys::ClientUsage(name.client_id), usage);
}

bool IsIdle(const OperationContext& context, const OwnerName& name,
            const pb::StateOwnerRecord& record) {
  const auto now_ms = static_cast<uint64_t>(context.environment.wall_time_ns / kNsPerMs);
  return now_ms >= record.used_ms() + kIdleOwnerMs && StatesOf(context.txn, name, 1).empty();
}

// Idle open-owners, from behind the one where the last search ended.
struct IdleOwners {
  std::vector<OwnerName> found;
  std::string looked_at;
};

IdleOwners FindIdle(const OperationContext& context, uint64_t client_id, const std::string& after) {
  IdleOwners idle;
  const std::string prefix = keys::StateOwner(client_id, pb::StateRecord::OPEN, "");
  const std::string begin = after.empty() ? prefix : prefix + after + '\0';
  auto it = context.txn.Scan(begin, PrefixEnd(prefix));
  for (size_t i = 0; i < kOwnersLookedAt && it->Valid(); ++i, it->Next()) {
    OwnerName name{client_id, pb::StateRecord::OPEN, std::string(it->Key().substr(prefix.size()))};
    pb::StateOwnerRecord record;
    if (!ParseRecord(it->Value(), &record)) CorruptRecord(it->Key());
    idle.looked_at = name.owner;
    if (IsIdle(context, name, record)) idle.found.push_back(std::move(name));
    if (idle.found.size() == kOwnersRemoved) break;
  }
  if (!it->Valid()) idle.looked_at.clear();  // the next search begins with the first
  return idle;
}

}  // namespace

OwnerName OwnerOf(const pb::StateRecord& state) {
  return {state.client_id(), state.kind(), state.owner()};
}

std::optional<pb::StateOwnerRecord> FindStateOwner(const Transaction& txn, const OwnerName& name) {
  pb::StateOwnerRecord record;
  if (!txn.GetRecord(KeyOf(name), &record)) return std::nullopt;
  return record;
}

void PutStateOwner(Transaction& txn, const OwnerName& name, const pb::StateOwnerRecord& record) {
  std::string key = KeyOf(name);
  if (!txn.Contains(key)) CountOpenOwner(txn, name, 1);
  txn.PutRecord(std::move(key), record);
}

void RemoveStateOwner(Transaction& txn, const OwnerName& name) {
  const std::optional<pb::StateOwnerRecord> record = FindStateOwner(txn, name);
  if (!record.has_value()) return;
  if (record->closed_state() != 0) txn.Delete(keys::ClosedState(record->closed_state()));
  txn.Delete(KeyOf(name));
  CountOpenOwner(txn, name, -1);
}

bool MakeRoomForOpenOwner(const OperationContext& context, uint64_t client_id) {
  Transaction& txn = context.txn;
  const pb::ClientUsageRecord usage = UsageOfClient(txn, client_id);
  if (usage.open_owners() < kMaxOpenOwnersPerClient) return true;
  const IdleOwners idle = FindIdle(context, client_id, usage.looked_at());
  for (const OwnerName& name : idle.found) RemoveStateOwner(txn, name);
  pb::ClientUsageRecord left = UsageOfClient(txn, client_id);
  left.set_looked_at(idle.looked_at);
  txn.PutRecord(keys::ClientUsage(client_id), left);
  return !idle.found.empty();
}

std::vector<uint64_t> StatesOf(const Transaction& txn, const OwnerName& name, size_t limit) {
  std::vector<uint64_t> states;
  const std::string prefix = StatesPrefix(name);
  auto it = txn.Scan(prefix, PrefixEnd(prefix));
  for (; it->Valid() && states.size() < limit; it->Next()) {
    states.push_back(DecodeU64(it->Key().substr(prefix.size())));
  }
  return states;
}

std::string LinkOfOwner(const pb::StateRecord& state, uint64_t id) {
  return StatesPrefix(OwnerOf(state)) + EncodeU64(id);
}

void LinkToOwner(Transaction& txn, const pb::StateRecord& state, uint64_t id) {
  if (state.counted()) txn.PutUnused(LinkOfOwner(state, id), "");
}

void UnlinkFromOwner(Transaction& txn, const pb::StateRecord& state, uint64_t id) {
  if (!state.counted()) return;
  const OwnerName name = OwnerOf(state);
  txn.Delete(LinkOfOwner(state, id));
  const bool is_lock_owner = name.kind == pb::StateRecord::LOCK;
  if (is_lock_owner && StatesOf(txn, name, 1).empty()) RemoveStateOwner(txn, name);
}

bool RemoveOwnersOfClient(OperationContext& context, uint64_t client_id) {
  const std::string prefix = keys::OwnersOfClient(client_id);
  // Each look begins behind the last one: it does not pass again over what has gone.
  std::string from = prefix;
  while (true) {  // ends: every turn removes owners
    const std::vector<std::string> found =
        FirstKeys(context.txn, from, PrefixEnd(prefix), kOwnersRemoved);
    if (found.empty()) return true;
    for (const std::string& key : found) {
      if (MustPause(context)) return false;
      KeyReader rest(absl::string_view(key).substr(prefix.size()));
      const auto kind = static_cast<pb::StateRecord::Kind>(rest.U8());
      RemoveStateOwner(context.txn, {client_id, kind, std::string(rest.Rest())});
    }
    from = found.back() + '\0';
  }
}

}  // namespace openefs::metadata
