// How far a group's state has what leaders answered from memory alone, and how it comes in there:
// with entries of the leader that answered, or from the memory of a majority when that leader has
// gone (replication/raft/volatile_log.h). Only rows of opens, owners and slots ever come that way,
// and those that tell a job or a migration of them.
#pragma once

#include <cstdint>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "metadata/kv/transaction.h"
#include "metadata/rules.h"
#include "proto/metadata.pb.h"

namespace openefs::metadata {

// The few MiB of steps that replicas hold have room for some ten thousand opens. Each term skips so
// many state ids.
inline constexpr uint32_t kMostLostSteps = 1 << 20;

// 0: the group has given out none.
uint64_t NextStateId(const Transaction& txn);
// False only if no term has begun since that was the next state id.
bool MayHaveLostSteps(const Transaction& txn, uint64_t since_state_id);

// The number of the first step of `term` that the state has not got; beyond all steps if it has
// those of a later term.
uint64_t FirstMissingStep(const KvSnapshot& state, uint64_t term);

// Whether the row `key` is one that may change without an entry of its own.
bool IsUnloggedKey(absl::string_view key, uint32_t rules = kNewestRules);

// What a leader sent ahead of an entry's segments; `term` is the entry's. False: steps before it
// are missing, or it is of another term. Then the entry's segments must not run, as they came after
// those steps.
[[nodiscard]] bool TakeUnlogged(Transaction& txn, uint32_t rules, uint64_t term,
                                const pb::UnloggedRows& unlogged);

// An entry that Raft has made itself, as the first one of each term is. `recovered` is empty, or
// pb::RaftVolatileEntries of pb::UnloggedRows: the steps that the state has not got yet. DATA_LOSS:
// it does not parse.
absl::Status TakeEntryOfRaft(Transaction& txn, uint32_t rules, absl::string_view recovered);

}  // namespace openefs::metadata
