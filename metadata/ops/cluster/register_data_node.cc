#include "metadata/ops/cluster/register_data_node.h"

#include "google/protobuf/util/message_differencer.h"
#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/state/cluster_table.h"
#include "metadata/state/placement_table.h"

namespace openefs::metadata {
namespace {

constexpr size_t kMaxAzBytes = 64;
constexpr size_t kMaxNodeAddressBytes = 256;

bool SameRecord(const pb::DataNode& a, const pb::DataNode& b) {
  return google::protobuf::util::MessageDifferencer::Equals(a, b);
}

bool Valid(const pb::DataNode& node) {
  return node.node_id() != 0 && node.store_id().size() == kStoreIdBytes && !node.az().empty() &&
         node.az().size() <= kMaxAzBytes && node.address().size() <= kMaxNodeAddressBytes &&
         node.host().size() <= kMaxNodeAddressBytes;
}

pb::FsError CheckNew(const Transaction& txn, const pb::DataNode& node) {
  const std::vector<pb::DataNode> nodes = AllNodes(txn);
  for (const pb::DataNode& other : nodes) {
    if (other.store_id() == node.store_id()) return pb::FS_EXIST;
  }
  return nodes.size() < kMaxDataNodes ? pb::FS_OK : pb::FS_DQUOT;
}

// A node that comes back with another store has lost what it had: a new disk, or a directory that
// was wiped. As long as it seems to be up, that is another process with the same id.
pb::FsError TakeNewStore(OperationContext& context, const pb::DataNode& known, pb::DataNode& node) {
  Transaction& txn = context.txn;
  if (known.status() != pb::NODE_DOWN) return pb::FS_NOT_SAME;
  if (pb::FsError error = CheckNew(txn, node); error != pb::FS_OK) return error;
  if (context.environment.rules < kRulesAdmittedDisks || AllPlacementGroups(txn).empty()) {
    return LoseAllPlaces(txn, known.node_id()) ? pb::FS_OK : pb::FS_NOTEMPTY;
  }
  // This group cannot tell which blobs need the old store: control/cluster/repair/admit_disks.cc
  // decides. That holds for a node without places too, which may have lost them while it was down.
  node.set_offered_store_id(node.store_id());
  node.set_store_id(known.store_id());
  node.set_status(pb::NODE_DOWN);
  node.set_down_since_ms(known.down_since_ms());
  return pb::FS_OK;
}

pb::FsError CheckReturning(OperationContext& context, const pb::DataNode& known, pb::DataNode& node,
                           bool places_move) {
  if (known.status() == pb::NODE_GONE) return pb::FS_STALE;
  if (known.az() != node.az()) return pb::FS_NOT_SAME;
  if (known.store_id() == node.store_id()) return pb::FS_OK;
  return places_move ? TakeNewStore(context, known, node) : pb::FS_NOT_SAME;
}

}  // namespace

pb::FsError RegisterDataNodeOp::Apply(OperationContext& context, const Request& request,
                                      pb::OperationResult*) {
  pb::ClusterMap head;
  if (!context.txn.GetRecord(keys::ClusterMap(), &head)) return pb::FS_NOENT;
  // Here nothing would refer to what it has for another cluster, and all of it would be deleted.
  // Entries of builds before these rules name no cluster.
  const bool places_move = context.environment.rules >= kRulesMovingPlaces;
  if (places_move && request.cluster_id() != head.cluster_id()) return pb::FS_NOT_SAME;
  if (!Valid(request.node())) return pb::FS_INVAL;
  const std::optional<pb::DataNode> known = FindNode(context.txn, request.node().node_id());
  pb::DataNode node = request.node();
  node.set_status(pb::NODE_UP);
  node.clear_down_since_ms();
  node.set_draining(known.has_value() && known->draining());
  if (context.environment.rules >= kRulesAdmittedDisks) node.clear_offered_store_id();
  if (context.environment.rules >= kRulesUpInOwnZone) node.clear_up_in_own_zone();
  const pb::FsError error = known.has_value() ? CheckReturning(context, *known, node, places_move)
                                              : CheckNew(context.txn, node);
  if (error != pb::FS_OK) return error;
  if (known.has_value() && SameRecord(*known, node)) return pb::FS_OK;
  context.txn.PutRecord(keys::Node(node.node_id()), node);
  BumpEpoch(context.txn);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
