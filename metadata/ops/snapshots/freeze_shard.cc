#include "metadata/ops/snapshots/freeze_shard.h"

#include "metadata/schema/keys.h"
#include "metadata/state/snapshot_table.h"

namespace openefs::metadata {

pb::FsError FreezeShardOp::Apply(OperationContext& context, const Request& request,
                                 pb::OperationResult* result) {
  const FileSystemId fs = context.fs_id;
  if (!MayHaveSnapshots(context.txn, fs)) return pb::FS_STALE;
  pb::SnapshotHead head = LoadSnapshotHead(context.txn, fs);
  if (request.number() > head.last_number()) {
    Freeze(context.environment, request.number(), &head);
    StoreSnapshotHead(context.txn, fs, head);
  }
  if (!IsFrozenFor(head, request.number())) return pb::FS_EXPIRED;
  constexpr int kMostLegsInReply = 256;
  auto& legs = *result->mutable_snapshots()->mutable_legs();
  const std::string prefix = keys::Prefix(fs, KeyTag::kLeg);
  const auto it = context.txn.Scan(prefix, PrefixEnd(prefix));
  for (; it->Valid() && legs.size() < kMostLegsInReply; it->Next())
    *legs.Add() = ParseStored<pb::Leg>(it->Key(), it->Value());
  return pb::FS_OK;
}

}  // namespace openefs::metadata
