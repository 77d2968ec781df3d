#include "control/file_systems/transfer/change_writer.h"

#include <algorithm>
#include <utility>

#include "common/return_if_error.h"

namespace openefs::control {
namespace {

// A smaller batch counts as this large, for its rows and its thread.
constexpr uint64_t kLeastBatchBytes = uint64_t{4} << 20;

}  // namespace

ChangeWriter::ChangeWriter(datastore::BlobClient* blobs, SnapshotCatalog* catalog, uint64_t number,
                           bool concurrent)
    : catalog_(catalog),
      number_(number),
      concurrent_(concurrent),
      writes_([this, blobs] { return fills_bucket_ ? blobs->BucketWindowBytes() : 0; }) {}

absl::Status ChangeWriter::Add(TransferContext context, uint32_t shard, pb::ChangeBatch batch) {
  Written written{.rows = static_cast<uint64_t>(batch.rows_size())};
  for (const pb::ChangeRow& row : batch.rows()) written.data_bytes += row.data().size();
  if (context.place_data) {
    context.place_data = [this, place = std::move(context.place_data)](uint64_t bytes) {
      absl::StatusOr<DataPlacement> placement = place(bytes);
      fills_bucket_ = placement.ok() && placement->in_bucket;
      return placement;
    };
  }
  std::promise<absl::Status> promise;
  auto previous = std::exchange(last_write_, promise.get_future().share());
  auto write = [transfer = Transfer(std::move(context), catalog_, number_), shard,
                batch = std::move(batch), previous, promise = std::move(promise),
                written]() mutable {
    const auto await_turn = [&] { return previous.valid() ? previous.get() : absl::OkStatus(); };
    written.status = transfer.Write(shard, std::move(batch), await_turn);
    promise.set_value(written.status);
    return written;
  };
  if (!concurrent_) return Count(write());
  while (!writes_.TryStart(std::max(written.data_bytes, kLeastBatchBytes), write))
    OPENEFS_RETURN_IF_ERROR(Count(writes_.TakeOldest()));
  return absl::OkStatus();
}

absl::Status ChangeWriter::Finish() {
  while (!writes_.empty()) Count(writes_.TakeOldest()).IgnoreError();
  return status_;
}

absl::Status ChangeWriter::Count(const Written& written) {
  status_.Update(written.status);
  if (!status_.ok()) return status_;
  rows_ += written.rows;
  data_bytes_ += written.data_bytes;
  return absl::OkStatus();
}

}  // namespace openefs::control
