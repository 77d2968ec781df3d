#include "metadata/ops/cluster/set_rebuild_time.h"

#include "metadata/schema/keys.h"
#include "metadata/state/cluster_table.h"

namespace openefs::metadata {
namespace {

constexpr uint64_t kLeastMs = 10'000;
constexpr uint64_t kMostMs = uint64_t{366} * 24 * 3'600 * 1'000;

}  // namespace

pb::FsError SetRebuildTimeOp::Apply(OperationContext& context, const Request& request,
                                    pb::OperationResult*) {
  if (request.rebuild_after_ms() < kLeastMs || request.rebuild_after_ms() > kMostMs) {
    return pb::FS_INVAL;
  }
  pb::ClusterMap head;
  if (!context.txn.GetRecord(keys::ClusterMap(), &head)) return pb::FS_NOENT;
  if (head.rebuild_after_ms() == request.rebuild_after_ms()) return pb::FS_OK;
  head.set_rebuild_after_ms(request.rebuild_after_ms());
  context.txn.PutRecord(keys::ClusterMap(), head);
  BumpEpoch(context.txn);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
