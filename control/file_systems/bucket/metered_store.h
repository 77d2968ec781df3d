// Counts the requests and bytes for which a bucket's owner pays.
#pragma once

#include <cstdint>
#include <memory>

#include "common/mutex.h"
#include "control/web/object_store/object_store.h"
#include "proto/bucket.pb.h"

namespace openefs::control {

void AddRequests(const pb::BucketRequests& more, pb::BucketRequests* total);

// The requests that this process has not reported yet. Any thread.
class RequestMeter {
 public:
  // Also counts them in the process's metrics.
  void Count(const pb::BucketRequests& requests);
  bool IsEmpty() const;
  pb::BucketRequests Take();
  // What Take gave could not be reported.
  void PutBack(const pb::BucketRequests& requests);

 private:
  mutable Mutex mu_;
  pb::BucketRequests unreported_ ABSL_GUARDED_BY(mu_);
};

// Quick repeats of a failed request count as one.
std::unique_ptr<ObjectStore> MakeMeteredStore(std::unique_ptr<ObjectStore> store,
                                              std::shared_ptr<RequestMeter> meter);

}  // namespace openefs::control
