// Writes the batches of a transfer while its caller gets the next ones. They are applied in their
// order. If their data goes to the bucket, as many store it at once as the link has room for.
#pragma once

#include <atomic>
#include <cstdint>
#include <future>

#include "control/core/pipeline/pipeline.h"
#include "control/file_systems/transfer/transfer.h"

namespace openefs::control {

// One thread. Errors are those of Transfer::Write, of any earlier batch. Only Finish may
// follow one.
class ChangeWriter {
 public:
  // Without `concurrent`, Add writes on the caller's thread.
  ChangeWriter(datastore::BlobClient* blobs, SnapshotCatalog* catalog, uint64_t number,
               bool concurrent = true);

  absl::Status Add(TransferContext context, uint32_t shard, pb::ChangeBatch batch);
  absl::Status Finish();

  // Of the batches that are known to be applied.
  uint64_t rows() const { return rows_; }
  uint64_t data_bytes() const { return data_bytes_; }

 private:
  struct Written {
    absl::Status status = {};
    uint64_t rows = 0;
    uint64_t data_bytes = 0;
  };

  absl::Status Count(const Written& written);

  SnapshotCatalog* const catalog_;
  const uint64_t number_;
  const bool concurrent_;
  absl::Status status_;  // the first error
  uint64_t rows_ = 0;
  uint64_t data_bytes_ = 0;
  std::shared_future<absl::Status> last_write_;
  std::atomic<bool> fills_bucket_ = false;
  Pipeline<Written> writes_;  // last: its tasks use the rest
};

}  // namespace openefs::control
