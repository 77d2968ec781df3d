// Placement groups as the system group keeps them, and what one of their places goes through on its
// way from one data node to another (proto/cluster.proto, PlaceMove; docs/internals/data.md).
#pragma once

#include <optional>

#include "metadata/contract/code_shape.h"
#include "metadata/kv/transaction.h"
#include "proto/cluster.pb.h"

namespace openefs::metadata {

// Moves that one entry begins or advances: as many rows of some hundred bytes are written.
inline constexpr int kMaxMovesPerEntry = 256;

std::optional<pb::PlacementGroup> FindPlacementGroup(const Transaction& txn, uint32_t id);

// Stores a group whose members changed, under its next membership.
void StoreChangedMembers(Transaction& txn, pb::PlacementGroup group);

// A data node has lost everything it held: its places are nobody's, and moves to it are off.
// False, and nothing is changed: of some group fewer places would be left on nodes that are up than
// it takes to read a blob. So what the node had must be found again, or others come back first,
// unless somebody accepts that files are lost.
[[nodiscard]] bool LoseAllPlaces(Transaction& txn, uint32_t node_id, bool accept_loss = false);

// Gives every group in which the node has a place its next membership, with the same members.
void RenewMemberships(Transaction& txn, uint32_t node_id);

// Whether a node has a place of any group, or is about to get one.
bool HasPlaces(const Transaction& txn, uint32_t node_id);

}  // namespace openefs::metadata
