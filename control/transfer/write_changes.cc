#include "control/transfer/write_changes.h"

#include <utility>
#include <vector>

#include "common/blob_ids.h"
#include "common/limits.h"
#include "control/transfer/shard_calls.h"
#include "control/transfer/windowed_calls.h"
#include "metadata/contract/change_rows.h"

namespace openefs::control {
namespace {

// Of one operation: half of what a metadata node accepts.
constexpr size_t kAppliedBytes = size_t{1} << 20;

absl::Status StoreLargeExtents(const TransferContext& context, pb::ApplyRows* apply) {
  std::vector<pb::ApplyRows::Row*> large;
  for (pb::ApplyRows::Row& row : *apply->mutable_rows()) {
    if (row.change().data().size() > kInlineBytes) large.push_back(&row);
  }
  const datastore::BlobTarget target{
      context.home.key, {StorageClass::kStandard, context.home.zone}, kMoveRequester};
  const auto start = [&](size_t i, auto done) {
    std::string data = std::exchange(*large[i]->mutable_change()->mutable_data(), {});
    context.blobs.Write({Buffer::FromString(std::move(data))}, target, std::move(done));
  };
  const auto finish = [&](size_t i, const datastore::WrittenBlob& written) {
    pb::NewBlob& blob = *large[i]->mutable_blob();
    *blob.mutable_id() = ToProto(written.id);
    blob.set_length(written.length);
    blob.set_missing_mask(written.missing_mask);
    blob.set_membership(written.membership);
    return absl::OkStatus();
  };
  return RunWindowed<datastore::WrittenBlob>(context.signal, large.size(), kTransferBlobWindow,
                                             start, finish);
}

absl::Status ApplyToShard(const TransferContext& context, FileSystemId shard,
                          pb::Operation* operation) {
  pb::ApplyRows& apply = *operation->mutable_apply_rows();
  OPENEFS_RETURN_IF_ERROR(StoreLargeExtents(context, &apply));
  while (true) {  // ends: every entry applies rows or counts extents
    const auto result = CallShard(context.metadata, context.signal, shard, *operation);
    if (!result.ok()) return result.status();
    const pb::TransferState& state = result->transfer().state();
    if (state.phase() > pb::TransferState::RECEIVING) return absl::OkStatus();
    if (!apply.last() && state.cursor() >= apply.next()) return absl::OkStatus();
  }
}

}  // namespace

absl::Status WriteChanges(const TransferContext& context, FileSystemId shard,
                          const pb::TransferState& state, pb::ChangeBatch batch) {
  OPENEFS_RETURN_IF_ERROR(metadata::CheckChangeBatch(shard, batch));
  pb::Operation operation;
  pb::ApplyRows& apply = *operation.mutable_apply_rows();
  apply.set_number(state.number());
  apply.set_after(batch.after());
  size_t bytes = 0;
  for (pb::ChangeRow& row : *batch.mutable_rows()) {
    if (row.key() <= state.cursor()) continue;
    if (apply.rows_size() == metadata::kMaxAppliedRows || bytes >= kAppliedBytes) {
      OPENEFS_RETURN_IF_ERROR(ApplyToShard(context, shard, &operation));
      apply.set_after(apply.next());
      apply.clear_rows();
      bytes = 0;
    }
    row.DiscardUnknownFields();
    bytes += row.ByteSizeLong() - (row.data().size() > kInlineBytes ? row.data().size() : 0);
    apply.set_next(row.key());
    *apply.add_rows()->mutable_change() = std::move(row);
  }
  apply.set_next(batch.next());
  apply.set_last(batch.last());
  return ApplyToShard(context, shard, &operation);
}

}  // namespace openefs::control
