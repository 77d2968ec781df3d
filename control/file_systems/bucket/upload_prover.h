// Proves that the right bucket holds new objects. Uploads that end at about the same time share one
// proof, as writers share a sync in a group commit.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "common/mutex.h"
#include "control/file_systems/bucket/bucket.h"

namespace openefs::control {

class UploadProver {
 public:
  // Call it after Bucket::Put. UNAVAILABLE, besides the bucket's errors: another server may have
  // taken the object. Blocks; any thread.
  absl::Status Prove(const Bucket& bucket, BlobId id, uint32_t blob_length);

 private:
  struct Upload {
    const Bucket* bucket;
    BlobId id;
    uint32_t blob_length;
    std::optional<absl::Status> result = {};  // guarded by proving_
  };

  std::vector<Upload*> TakeAllLike(const Upload& upload);

  Mutex proving_;  // held during a proof, and taken before mu_
  Mutex mu_;
  std::vector<Upload*> waiting_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::control
