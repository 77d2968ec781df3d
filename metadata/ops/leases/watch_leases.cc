#include "metadata/ops/leases/watch_leases.h"

#include <algorithm>

#include "metadata/schema/keys.h"
#include "metadata/state/inode_leases.h"

namespace openefs::metadata {

pb::FsError WatchLeasesOp::Apply(OperationContext& context, const Request& request,
                                 pb::OperationResult* result) {
  const auto holder = LeaseHolder::Find(context.txn, context.fs_id, request.holder());
  // A group that has gone back in time may lack grants that the front-end relies on.
  if (!holder.has_value() || holder->record().sequence() < request.sequence())
    return pb::FS_EXPIRED;
  pb::LeaseRecallsResult& list = *result->mutable_lease_recalls();
  list.set_recalls(holder->record().recalls());
  const uint64_t now_ms = context.environment.WallMs();
  const std::string prefix = keys::LeaseRecalls(context.fs_id, request.holder());
  for (auto it = context.txn.Scan(prefix, PrefixEnd(prefix)); it->Valid(); it->Next()) {
    const LeaseRecall recall = LeaseRecall::OfKey(it->Key());
    const auto record = ParseStored<pb::LeaseRecallRecord>(it->Key(), it->Value());
    list.set_oldest_ms(std::max(list.oldest_ms(), now_ms - std::min(now_ms, record.since_ms())));
    if (recall.kind == LeaseKind::kEverything) list.set_everything(true);
    if (recall.kind == LeaseKind::kClient) list.add_clients(recall.id);
    if (recall.kind != LeaseKind::kBlock) continue;
    pb::LeasedBlock* const block = list.add_blocks();
    block->set_block(recall.id);
    block->set_inodes(record.inodes());
  }
  return pb::FS_OK;
}

}  // namespace openefs::metadata
