// The bucket's records in the system group, and its entry in the cluster map. Calls block.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "common/ids.h"
#include "control/core/records/draft.h"
#include "control/file_systems/bucket/metered_store.h"
#include "proto/bucket.pb.h"
#include "proto/bucket_keys.h"

namespace openefs::control {

// BucketUse names no more damaged objects. `openefs fsck --data` finds all.
inline constexpr int kMostDamagedObjects = 256;
// A problem that its process has not repeated for so long is over, or the process is gone.
inline constexpr uint64_t kProblemLifeMs = 120'000;

// A record that is absent reads as empty. `change` may run several times; false: nothing changes.
template <typename Message>
absl::Status ChangeBucketRecord(metadata::RecordStore& records, const char* key,
                                absl::FunctionRef<bool(Message&)> change) {
  return Decide(records, [&](Draft& draft) {
    Message message = draft.Find<Message>(key).value_or(Message());
    if (!change(message)) return false;
    draft.Put(key, message);
    return true;
  });
}

// What one process tells the others.
struct UseReport {
  std::string process = {};                            // empty: it reports no problem
  std::optional<pb::BucketUse::Problem> problem = {};  // unset: the process has none
  std::vector<BlobId> damaged = {};
  uint64_t now_ms = 0;  // the cluster's
  std::vector<BlobId> archived = {};
};
// Also moves the requests of `meter` into the record.
absl::Status ReportBucketUse(metadata::RecordStore& records, RequestMeter& meter,
                             const UseReport& report);

// Removes these from the damaged and the archived objects of the record.
absl::Status ForgetDamage(metadata::RecordStore& records, const std::vector<BlobId>& ids);

struct BucketReport {
  pb::BucketRecord bucket;  // without secrets
  pb::BucketUse use;        // without the problems that are over
  pb::BucketSweep sweep;
  pb::BucketMove move;  // empty unless it is of the present membership

  // By the last listing, and the uploads since.
  uint64_t StoredBytes() const;
};
absl::StatusOr<BucketReport> ReadBucketReport(metadata::RecordStore& records,
                                              const pb::Bucket& bucket, uint64_t now_ms);

// ABORTED: the map's bucket is no longer `known`.
absl::Status ChangeBucket(metadata::MetadataClient& client,
                          const std::shared_ptr<StopSignal>& signal, const pb::Bucket& known,
                          pb::SetBucket::Change change,
                          const std::vector<std::string>& full_zones = {});

}  // namespace openefs::control
