#include "metadata/ops/cluster/begin_moves.h"

#include <algorithm>
#include <utility>

#include "metadata/state/cluster_table.h"
#include "metadata/state/placement_table.h"

namespace openefs::metadata {
namespace {

// A plan may be older than the order to drain, whose giver has seen the node empty by now.
bool CanTake(const OperationContext& context, uint32_t node_id, const pb::PlacementGroup& group) {
  const auto& holders = group.node_ids();
  if (std::find(holders.begin(), holders.end(), node_id) != holders.end()) return false;
  const std::optional<pb::DataNode> node = FindNode(context.txn, node_id);
  if (!node.has_value() || node->status() == pb::NODE_GONE) return false;
  return !node->draining();
}

bool Begin(OperationContext& context, const pb::BeginMoves::Move& wanted) {
  Transaction& txn = context.txn;
  std::optional<pb::PlacementGroup> group = FindPlacementGroup(txn, wanted.placement_group());
  if (!group.has_value() || group->membership() != wanted.membership()) return false;
  const auto places = static_cast<uint32_t>(group->node_ids_size());
  const bool is_short = group->node_ids_size() < ShapeOf(group->code()).places;
  const bool adds = is_short && wanted.place() == places;
  if (group->has_move() || (wanted.place() >= places && !adds)) return false;
  if (!CanTake(context, wanted.to(), *group)) return false;
  pb::PlaceMove* move = group->mutable_move();
  move->set_place(wanted.place());
  move->set_from(adds ? 0 : group->node_ids(static_cast<int>(wanted.place())));
  move->set_to(wanted.to());
  move->set_step(pb::PlaceMove::WRITING_BOTH);
  StoreChangedMembers(txn, *std::move(group));
  return true;
}

}  // namespace

pb::FsError BeginMovesOp::Apply(OperationContext& context, const Request& request,
                                pb::OperationResult*) {
  if (request.moves_size() > kMaxMovesPerEntry) return pb::FS_INVAL;
  bool changed = false;
  for (const pb::BeginMoves::Move& move : request.moves()) changed |= Begin(context, move);
  if (changed) BumpEpoch(context.txn);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
