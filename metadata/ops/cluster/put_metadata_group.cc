#include "metadata/ops/cluster/put_metadata_group.h"

#include <set>
#include "metadata/schema/keys.h"
#include "metadata/state/cluster_table.h"

namespace openefs::metadata {
namespace {

// Six that shall vote, and those that they replace.
constexpr size_t kMaxHosts = 32;

bool IsValid(const pb::MetadataGroup& group) {
  std::set<NodeId> hosts(group.nodes().begin(), group.nodes().end());
  hosts.insert(group.leaving().begin(), group.leaving().end());
  const bool are_distinct = std::ssize(hosts) == group.nodes_size() + group.leaving_size();
  return IsPlacedGroup(group.id()) && group.id() < kGroupIdLimit && !group.nodes().empty() &&
         are_distinct && !hosts.contains(0) && hosts.size() <= kMaxHosts;
}

bool IsMarkOfFirstGroup(const pb::MetadataGroup& group) {
  return group.id() == kFirstNamespaceGroup && group.nodes().empty();
}

}  // namespace

pb::FsError PutMetadataGroupOp::Apply(OperationContext& context, const Request& request,
                                      pb::OperationResult*) {
  pb::MetadataGroup group = request.group();
  if (ClusterEpoch(context.txn) == 0) return pb::FS_NOENT;
  if (IsMarkOfFirstGroup(group)) {
    context.txn.PutRecord(keys::MetadataGroup(group.id()), group);
    BumpEpoch(context.txn);
    return pb::FS_OK;
  }
  if (!IsValid(group)) return pb::FS_INVAL;
  pb::MetadataGroup before;
  const bool exists = context.txn.GetRecord(keys::MetadataGroup(group.id()), &before);
  if (before.revision() != group.revision()) return pb::FS_NOT_SAME;
  group.set_revision(before.revision() + 1);
  *group.mutable_first_voters() = exists ? before.first_voters() : group.nodes();
  context.txn.PutRecord(keys::MetadataGroup(group.id()), group);
  BumpEpoch(context.txn);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
