#include "metadata/ops/maintenance/list_repairs.h"

#include "absl/strings/match.h"
#include "metadata/ops/maintenance/background.h"
#include "metadata/schema/blobs.h"
#include "metadata/schema/keys.h"
#include "metadata/state/residence.h"
#include "proto/records.pb.h"

namespace openefs::metadata {
namespace {

void AddRepair(const Transaction& txn, absl::string_view order_key, pb::RepairsResult* list) {
  KeyReader key(order_key);
  key.SkipPrefix();
  const uint32_t missing_mask = key.U32();
  const BlobId id = key.Blob();
  pb::RepairRecord record;
  if (!txn.GetRecord(keys::Repair(id), &record)) CorruptRecord(order_key);
  pb::RepairsResult::Repair* repair = list->add_repairs();
  repair->set_key(std::string(order_key));
  *repair->mutable_id() = ToProto(id);
  repair->set_blob_length(record.blob_length());
  repair->set_missing_mask(missing_mask);
}

}  // namespace

pb::FsError ListRepairsOp::Apply(OperationContext& context, const Request& request,
                                 pb::OperationResult* result) {
  const std::string queue = keys::Prefix(keys::kClusterWide, KeyTag::kRepairOrder);
  const std::string& after = request.after();
  const bool from_start = after.empty();
  if (!from_start && !absl::StartsWith(after, queue)) return pb::FS_INVAL;
  auto it = context.txn.Scan(from_start ? queue : PrefixEnd(after), PrefixEnd(queue));
  pb::RepairsResult* list = result->mutable_repairs();
  int skipped = 0;
  for (; it->Valid() && list->repairs_size() < BatchLimit(request.limit()); it->Next()) {
    // Behind very many of them it is better to repair a blob twice than to list nothing.
    const BlobId id = KeyReader(it->Key().substr(queue.size() + sizeof(uint32_t))).Blob();
    if (IsBlobElsewhere(context.txn, id) && ++skipped <= kMaxBatch) continue;
    AddRepair(context.txn, it->Key(), list);
  }
  return pb::FS_OK;
}

}  // namespace openefs::metadata
