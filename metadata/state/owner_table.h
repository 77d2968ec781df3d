// Open-owners and lock-owners of NFSv4.0 (RFC 7530 9.1): their records, and which states they have.
// A lock-owner has a record as long as it has lock states; an open-owner for longer, so that its
// last CLOSE can be repeated.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "metadata/state/context.h"
#include "proto/records.pb.h"

namespace openefs::metadata {

struct OwnerName {
  uint64_t client_id = 0;
  pb::StateRecord::Kind kind = pb::StateRecord::OPEN;
  std::string owner;
};

OwnerName OwnerOf(const pb::StateRecord& state);

std::optional<pb::StateOwnerRecord> FindStateOwner(const Transaction& txn, const OwnerName& name);

// Writes the record of an owner that is known, or for which there is room.
void PutStateOwner(Transaction& txn, const OwnerName& name, const pb::StateOwnerRecord& record);
void RemoveStateOwner(Transaction& txn, const OwnerName& name);

// Makes room for one more open-owner of the client, among those that have had nothing open for a
// while. False: it has kMaxOpenOwnersPerClient that are in use.
[[nodiscard]] bool MakeRoomForOpenOwner(const OperationContext& context, uint64_t client_id);

// The first states of an owner.
std::vector<uint64_t> StatesOf(const Transaction& txn, const OwnerName& name, size_t limit);

// Keeps the index of an owner's states. With the last lock state its lock-owner goes.
void LinkToOwner(Transaction& txn, const pb::StateRecord& state, uint64_t id);
void UnlinkFromOwner(Transaction& txn, const pb::StateRecord& state, uint64_t id);
// The key of the row that they write and remove.
std::string LinkOfOwner(const pb::StateRecord& state, uint64_t id);

// Removes the owners of a client that has no states any more. False: some are left, because that
// was too much for one entry.
[[nodiscard]] bool RemoveOwnersOfClient(OperationContext& context, uint64_t client_id);

}  // namespace openefs::metadata
