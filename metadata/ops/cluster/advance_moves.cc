#include "metadata/ops/cluster/advance_moves.h"

#include <utility>

#include "metadata/schema/keys.h"
#include "metadata/state/cluster_table.h"
#include "metadata/state/placement_table.h"

namespace openefs::metadata {
namespace {

// The place stays with `holder`; the other node has to forget what it got, if it is there to do so.
void Settle(const Transaction& txn, uint32_t holder, uint32_t other, pb::PlacementGroup* group) {
  pb::PlaceMove* move = group->mutable_move();
  if (const auto place = static_cast<int>(move->place()); place < group->node_ids_size()) {
    group->set_node_ids(place, holder);
  } else if (holder != 0) {
    group->add_node_ids(holder);  // a short group grows
  }
  const std::optional<pb::DataNode> node = FindNode(txn, other);
  if (!node.has_value() || node->status() == pb::NODE_GONE) return group->clear_move();
  move->set_from(other);
  move->set_to(holder);
  move->set_step(pb::PlaceMove::CLEANING);
}

bool Advance(Transaction& txn, const pb::AdvanceMoves::Advance& step) {
  std::optional<pb::PlacementGroup> group = FindPlacementGroup(txn, step.placement_group());
  if (!group.has_value() || group->membership() != step.membership()) return false;
  if (!group->has_move() || group->move().step() != step.from_step()) return false;
  const pb::PlaceMove move = group->move();
  if (move.step() == pb::PlaceMove::CLEANING) {
    group->clear_move();
  } else if (step.give_up()) {
    Settle(txn, move.from(), move.to(), &*group);
  } else if (move.step() == pb::PlaceMove::WRITING_BOTH) {
    // The members stay, and so does their number: it is the one that all metadata groups know now.
    group->mutable_move()->set_step(pb::PlaceMove::COPYING);
    txn.PutRecord(keys::PlacementGroup(group->id()), *group);
    return true;
  } else {
    Settle(txn, move.to(), move.from(), &*group);
  }
  StoreChangedMembers(txn, *std::move(group));
  return true;
}

}  // namespace

pb::FsError AdvanceMovesOp::Apply(OperationContext& context, const Request& request,
                                  pb::OperationResult*) {
  if (request.advances_size() > kMaxMovesPerEntry) return pb::FS_INVAL;
  bool changed = false;
  for (const pb::AdvanceMoves::Advance& step : request.advances()) {
    changed |= Advance(context.txn, step);
  }
  if (changed) BumpEpoch(context.txn);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
