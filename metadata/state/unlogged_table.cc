#include "metadata/state/unlogged_table.h"

#include <string>

#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "proto/raft.pb.h"

namespace openefs::metadata {
namespace {

// The last step that the state has.
struct Position {
  uint64_t term = 0;
  uint64_t number = 0;
};

template <typename Rows>
Position LoadPosition(const Rows& rows) {
  std::string stored;
  if (!rows.Get(keys::UnloggedPosition(), &stored)) return {};
  KeyReader reader(stored);
  const uint64_t term = reader.U64();
  return {term, reader.U64()};
}

uint64_t NextStep(const Transaction& txn, uint64_t term) {
  const Position position = LoadPosition(txn);
  return position.term == term ? position.number + 1 : 1;
}

// A change of members skips ids as a term does. A step may have reserved its own before that was
// applied, and they lie among the skipped ones.
bool PutsCounterBack(const Transaction& txn, const pb::UnloggedRows::Row& row) {
  return row.key() == keys::StateCounter() && row.value() < EncodeU64(NextStateId(txn));
}

void PutRows(Transaction& txn, uint32_t rules, const pb::UnloggedRows& unlogged) {
  for (const pb::UnloggedRows::Row& row : unlogged.rows()) {
    if (!IsUnloggedKey(row.key(), rules)) continue;  // no leader sends them
    if (rules >= kRulesRisingCounter && PutsCounterBack(txn, row)) continue;
    if (row.removed()) {
      txn.Delete(row.key());
    } else {
      txn.Put(row.key(), row.value());
    }
  }
}

void StorePosition(Transaction& txn, Position position) {
  txn.Put(keys::UnloggedPosition(), EncodeU64(position.term) + EncodeU64(position.number));
}

absl::Status TakeRecovered(Transaction& txn, uint32_t rules, absl::string_view data) {
  pb::RaftVolatileEntries recovered;
  if (!ParseRecord(data, &recovered)) {
    return absl::DataLossError("the recovered unlogged updates are malformed");
  }
  uint64_t next = NextStep(txn, recovered.term());
  for (const pb::RaftVolatileEntries::Entry& entry : recovered.entries()) {
    if (entry.number() < next) continue;
    if (entry.number() > next) break;  // what lacks a step before it was never answered
    pb::UnloggedRows step;
    if (!ParseRecord(entry.data(), &step)) {
      return absl::DataLossError("a recovered unlogged update is malformed");
    }
    PutRows(txn, rules, step);
    StorePosition(txn, {recovered.term(), next++});
  }
  return absl::OkStatus();
}

// Steps may have been lost with their holders' power, and clients still have the ids that those
// steps gave out.
void SkipStateIds(Transaction& txn) {
  const uint64_t next = NextStateId(txn);
  if (next != 0) txn.Put(keys::StateCounter(), EncodeU64(next + kMostLostSteps));
}

}  // namespace

uint64_t NextStateId(const Transaction& txn) {
  std::string next;
  return txn.Get(keys::StateCounter(), &next) ? DecodeU64(next) : 0;
}

bool MayHaveLostSteps(const Transaction& txn, uint64_t since_state_id) {
  return NextStateId(txn) - since_state_id >= kMostLostSteps;
}

uint64_t FirstMissingStep(const KvSnapshot& state, uint64_t term) {
  const Position position = LoadPosition(state);
  if (position.term != term) return position.term < term ? 1 : UINT64_MAX;
  return position.number + 1;
}

bool IsUnloggedKey(absl::string_view key, uint32_t rules) {
  if (key.size() < kKeyPrefixBytes) return false;
  switch (TagOf(key)) {
    case KeyTag::kSlot:
    case KeyTag::kState:
    case KeyTag::kStateByClient:
    case KeyTag::kStateByOwner:
    case KeyTag::kStateByFile:
    case KeyTag::kStateCounter:
    case KeyTag::kClientUsage:
    case KeyTag::kReplay:
    case KeyTag::kStateOwner:
    case KeyTag::kStateOfOwner:
    case KeyTag::kClosedState:
      return true;
    case KeyTag::kLockStateByOpen:
    case KeyTag::kOrphan:
    case KeyTag::kKeptOrphan:
    case KeyTag::kChangedRow:
      return rules >= kRulesEveryClose;
    default:
      return false;
  }
}

bool TakeUnlogged(Transaction& txn, uint32_t rules, uint64_t term,
                  const pb::UnloggedRows& unlogged) {
  if (unlogged.term() != term || unlogged.first() != NextStep(txn, term)) return false;
  if (unlogged.last() < unlogged.first()) return true;  // nothing new
  PutRows(txn, rules, unlogged);
  StorePosition(txn, {term, unlogged.last()});
  return true;
}

absl::Status TakeEntryOfRaft(Transaction& txn, uint32_t rules, absl::string_view recovered) {
  if (absl::Status taken = TakeRecovered(txn, rules, recovered); !taken.ok()) return taken;
  if (rules >= kRulesSkippedIds) SkipStateIds(txn);
  return absl::OkStatus();
}

}  // namespace openefs::metadata
