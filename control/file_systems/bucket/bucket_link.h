// One process's connection to the bucket. A thread of its own follows the cluster map, finds out
// whether the bucket answers, and reports requests and problems. No role waits for it to start.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/backoff.h"
#include "common/clock.h"
#include "common/mutex.h"
#include "common/periodic_worker.h"
#include "control/file_systems/bucket/bucket.h"
#include "metadata/client/metadata_client.h"

namespace openefs::control {

struct BucketLinkOptions {
  metadata::MetadataClient* metadata = nullptr;  // outlives the link
  std::function<absl::StatusOr<pb::BucketAccess>(const std::shared_ptr<StopSignal>&)> open;
  std::string process;  // for people: "front-end on host1"
  // A front-end answers sooner, and sends no request while nobody reads.
  bool is_front_end = false;
  ConnectObjects connect = MakeS3Store;
};

// Any thread.
class BucketLink {
 public:
  // `cluster_ms` tells the cluster's time.
  BucketLink(BucketLinkOptions options, std::function<uint64_t()> cluster_ms);

  // As Bucket.membership in the map; 0: there is no bucket.
  void SetMembership(uint64_t membership);

  // UNAVAILABLE, with the cause: a request would fail. After a failed write, that holds for further
  // writes for a while, and a full bucket is RESOURCE_EXHAUSTED.
  absl::StatusOr<std::shared_ptr<const Bucket>> Get(bool writes) const;

  // For calling an object lost, as this process may not have heard of a newer bucket. UNAVAILABLE:
  // the record names another one, or cannot be read. Blocks.
  absl::Status CheckIsCurrent(const Bucket& bucket) const;

  void NoteRead(BlobId id, const absl::Status& status);
  void NoteWrite(const absl::Status& status);

  // Ends the requests under way too.
  void Stop() { worker_.Stop(); }

 private:
  static constexpr Backoff kWriteBackoff{500, 30'000};

  // The last request of a kind.
  struct Outcome {
    absl::Status status;
    int64_t time_ms = 0;  // monotonic
  };

  int64_t Tend();
  absl::Status Connect(uint64_t membership);
  bool HasMoved(const Bucket& bucket) const;
  absl::Status Probe(const Bucket& bucket) const;
  void NoteHealth(const absl::Status& health);
  std::optional<pb::BucketUse::Problem> FindProblem() const;
  void Report();

  // Constant.
  const BucketLinkOptions options_;
  const std::function<uint64_t()> cluster_ms_;
  const Clock& clock_ = *SystemClock::Get();
  const std::shared_ptr<RequestMeter> meter_ = std::make_shared<RequestMeter>();

  // The worker's.
  bool was_healthy_ = true;
  int64_t next_probe_ms_ = 0;
  int64_t next_report_ms_ = 0;
  bool has_reported_problem_ = false;

  mutable Mutex mu_;
  uint64_t membership_ ABSL_GUARDED_BY(mu_) = 0;
  std::shared_ptr<const Bucket> bucket_ ABSL_GUARDED_BY(mu_);
  uint64_t bucket_membership_ ABSL_GUARDED_BY(mu_) = 0;
  absl::Status health_ ABSL_GUARDED_BY(mu_);      // of the last connection or probe
  bool is_suspect_ ABSL_GUARDED_BY(mu_) = false;  // a request has failed since
  Outcome read_ ABSL_GUARDED_BY(mu_);
  Outcome write_ ABSL_GUARDED_BY(mu_);
  Backoff write_backoff_ ABSL_GUARDED_BY(mu_) = kWriteBackoff;
  int64_t next_write_ms_ ABSL_GUARDED_BY(mu_) = 0;
  std::vector<BlobId> damaged_ ABSL_GUARDED_BY(mu_);     // not reported yet
  std::vector<BlobId> archived_ ABSL_GUARDED_BY(mu_);    // likewise
  std::set<BlobId> seen_archived_ ABSL_GUARDED_BY(mu_);  // since the last routine report

  PeriodicWorker worker_;  // last: it uses the rest
};

}  // namespace openefs::control
