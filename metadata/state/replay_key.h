// The rows that say for which addresses the results of NFSv4.0 requests are kept
// (metadata/contract/replay_slots.h).
#pragma once

#include <cstdint>
#include <string>

#include "metadata/kv/transaction.h"
#include "proto/metadata.pb.h"

namespace openefs::metadata {

inline constexpr uint32_t kRowsOfReplaySlot = 5;

// Whether results of the slot's requests are kept: as long as its session exists, or a confirmed
// client that came from the address.
bool KeepsResults(const Transaction& txn, const pb::SlotRef& slot);

// A client from that address was confirmed, or is gone. With the last one the results go.
void AddClientOfAddress(Transaction& txn, const std::string& address);
void DropClientOfAddress(Transaction& txn, const std::string& address, uint32_t rules);

}  // namespace openefs::metadata
