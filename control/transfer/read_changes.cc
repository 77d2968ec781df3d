#include "control/transfer/read_changes.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/blob_ids.h"
#include "common/shards.h"
#include "control/transfer/shard_calls.h"
#include "control/transfer/windowed_calls.h"

namespace openefs::control {
namespace {

struct ExtentFetch {
  datastore::BlobRange range;
  std::string* data = nullptr;
};

absl::Status FetchExtents(const TransferContext& context, const std::vector<ExtentFetch>& fetches) {
  const auto start = [&](size_t i, auto done) {
    context.blobs.Read(fetches[i].range, std::move(done));
  };
  const auto finish = [&](size_t i, const BufferList& buffers) {
    const auto& [range, data] = fetches[i];
    data->reserve(range.length);
    for (const Buffer& buffer : buffers) data->append(buffer.view());
    return data->size() == range.length ? absl::OkStatus()
                                        : absl::InternalError("a blob gave fewer bytes than asked");
  };
  return RunWindowed<BufferList>(context.signal, fetches.size(), kTransferBlobWindow, start,
                                 finish);
}

// Puts the bytes of extents in place of where they are stored.
absl::Status FillChangeBatch(const TransferContext& context, pb::DiffResult diff,
                             pb::ChangeBatch* batch) {
  std::vector<ExtentFetch> fetches;
  for (pb::DiffResult::Row& found : *diff.mutable_rows()) {
    pb::ChangeRow& row = *batch->add_rows();
    row.set_key(std::move(*found.mutable_key()));
    row.set_deleted(!found.has_value());
    row.set_value(std::move(*found.mutable_value()));
    if (row.deleted() || !row.key().starts_with(static_cast<char>(metadata::ChangeTag::kExtent)))
      continue;
    pb::ExtentRecord extent;
    if (!extent.ParseFromString(row.value())) return absl::InternalError("a malformed extent");
    if (extent.has_blob()) {
      const pb::BlobExtent& blob = extent.blob();
      fetches.push_back({{FromProto(blob.id()), blob.blob_length(), blob.blob_offset(),
                          static_cast<uint32_t>(extent.length()), context.home.key, kMoveRequester},
                         row.mutable_data()});
    } else {
      row.set_data(std::move(*extent.mutable_inline_data()));
    }
    extent.clear_kind();
    row.set_value(extent.SerializeAsString());
  }
  batch->set_next(diff.next());
  batch->set_last(diff.last());
  return FetchExtents(context, fetches);
}

absl::StatusOr<pb::ChangeBatch> ReadChangesOnce(const TransferContext& context,
                                                const ChangeRange& range) {
  pb::Operation operation;
  pb::ReadDiff& read = *operation.mutable_read_diff();
  read.set_from(range.from);
  read.set_to(range.to);
  read.set_after(range.after);
  read.set_max_keys(std::min<uint32_t>(range.max_rows, metadata::kMaxChangeRows));
  read.set_max_data_bytes(
      std::clamp<uint64_t>(range.max_data_bytes, 1, metadata::kMaxChangeBatchBytes / 2));
  auto result =
      CallShard(context.metadata, context.signal, ShardId(context.fs, range.shard), operation);
  if (!result.ok()) return result.status();
  pb::ChangeBatch batch;
  batch.set_format(metadata::kChangeFormat);
  batch.set_after(range.after);
  OPENEFS_RETURN_IF_ERROR(FillChangeBatch(context, std::move(*result->mutable_diff()), &batch));
  return batch;
}

}  // namespace

absl::StatusOr<pb::ChangeBatch> ReadChanges(const TransferContext& context,
                                            const ChangeRange& range) {
  if (range.shard >= ShardCount(context.fs))
    return absl::InvalidArgumentError("the file system has no such shard");
  auto batch = ReadChangesOnce(context, range);
  // The data may have moved to another class or key since the diff, and its old blob be collected.
  if (absl::IsDataLoss(batch.status())) return ReadChangesOnce(context, range);
  return batch;
}

}  // namespace openefs::control
