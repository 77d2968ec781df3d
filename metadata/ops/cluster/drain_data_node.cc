#include "metadata/ops/cluster/drain_data_node.h"

#include "metadata/schema/keys.h"
#include "metadata/state/cluster_table.h"

namespace openefs::metadata {

pb::FsError DrainDataNodeOp::Apply(OperationContext& context, const Request& request,
                                   pb::OperationResult*) {
  std::optional<pb::DataNode> node = FindNode(context.txn, request.node_id());
  if (!node.has_value()) return pb::FS_NOENT;
  if (node->status() == pb::NODE_GONE) return pb::FS_STALE;
  if (node->draining() == request.draining()) return pb::FS_OK;
  node->set_draining(request.draining());
  context.txn.PutRecord(keys::Node(request.node_id()), *node);
  BumpEpoch(context.txn);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
