#include "metadata/ops/migration/take_rows.h"

#include "metadata/migration/moved_rows.h"
#include "metadata/schema/keys.h"
#include "metadata/state/residence.h"

namespace openefs::metadata {
namespace {

// Files' times, recalls and the ages of blobs go by the new group's time afterwards. That may seem
// ahead by as long as the batch was under way.
constexpr uint64_t kMostBehindMs = 1'000;
constexpr uint64_t kMostAheadMs = 30'000;

// A batch ends behind the rows that depend on its last one.
constexpr int kMostBatchRows = kBatchRows + 8;

pb::FsError Take(OperationContext& context, FileSystemId fs, const pb::RowBatch& batch) {
  if (batch.rows_size() > kMostBatchRows) return pb::FS_INVAL;
  if (batch.rules() > context.environment.rules) return pb::FS_NOTSUPP;
  const uint64_t now_ms = context.environment.WallMs();
  if (now_ms + kMostBehindMs < batch.time_ms() || now_ms > batch.time_ms() + kMostAheadMs) {
    return pb::FS_NOT_SAME;
  }
  for (const MovedRow& row : batch.rows()) {
    if (const pb::FsError error = TakeMovedRow(context, fs, row); error != pb::FS_OK) return error;
  }
  pb::TransferRecord transfer;
  transfer.set_batch(batch.number());
  context.txn.PutRecord(keys::Transfer(fs), transfer);
  return pb::FS_OK;
}

}  // namespace

pb::FsError TakeRowsOp::Apply(OperationContext& context, const Request& request,
                              pb::OperationResult* result) {
  const FileSystemId fs = request.fs_id();
  pb::ResidenceResult now = DescribeResidence(context.txn, fs);
  pb::Residence& residence = *now.mutable_residence();
  if (residence.state() == pb::Residence::ARRIVING &&
      residence.migration() == request.migration() && request.batch().number() == now.taken() + 1) {
    if (const pb::FsError error = Take(context, fs, request.batch()); error != pb::FS_OK) {
      return error;
    }
    now.set_taken(request.batch().number());
    if (request.batch().last()) {
      residence.set_state(pb::Residence::ARRIVED);
      context.txn.PutRecord(keys::Residence(fs), residence);
    }
  }
  *result->mutable_residence() = std::move(now);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
