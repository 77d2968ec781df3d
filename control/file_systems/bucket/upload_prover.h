// Proves that the right bucket holds new objects. Uploads that end at about the same time share one
// proof, as writers share a sync in a group commit.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "common/mutex.h"
#include "control/file_systems/bucket/bucket.h"

namespace openefs::control {

// Any thread.
class UploadProver {
 public:
  struct Upload {
    std::shared_ptr<const Bucket> bucket;
    BlobId id;
    uint32_t blob_length = 0;
    // UNAVAILABLE, besides the bucket's errors: another server may have taken the object.
    absl::AnyInvocable<void(absl::Status)> done;
  };

  // Call it after Bucket::Put. True: no thread is proving, so the caller must call ProveAll.
  [[nodiscard]] bool Add(Upload upload);
  // Blocks until no upload waits.
  void ProveAll();

 private:
  // Those that can share the oldest one's proof.
  std::vector<Upload> TakeSome();

  Mutex mu_;
  std::vector<Upload> waiting_ ABSL_GUARDED_BY(mu_);
  bool is_proving_ ABSL_GUARDED_BY(mu_) = false;
};

}  // namespace openefs::control
