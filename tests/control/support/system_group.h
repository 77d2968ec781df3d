// A metadata client whose system group is the real state machine, in memory.
#pragma once

#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "common/mutex.h"
#include "metadata/client/metadata_client.h"
#include "tests/metadata/state/test_group.h"

namespace openefs::control {

class SystemGroup final : public metadata::MetadataClient {
 public:
  void Execute(std::unique_ptr<pb::SegmentRequest> request,
               metadata::SegmentCallback done) override {
    absl::Status status;
    auto response = std::make_unique<pb::SegmentResponse>();
    {
      MutexLock lock(mu_);
      ++calls_;
      if (silent_) return held_.push_back(std::move(done));
      status = status_;
      if (status.ok()) *response = Run(*request);
    }
    if (!status.ok()) return done(status);
    done(std::move(response));
  }

  // Of all calls from now on.
  void SetStatus(absl::Status status) {
    MutexLock lock(mu_);
    status_ = std::move(status);
  }
  // Answers nobody any more, as if all nodes were cut off.
  void Silence() {
    MutexLock lock(mu_);
    silent_ = true;
  }
  void AdvanceMs(int64_t ms) {
    MutexLock lock(mu_);
    group_.AdvanceMs(ms);
  }
  int calls() {
    MutexLock lock(mu_);
    return calls_;
  }

 private:
  pb::SegmentResponse Run(const pb::SegmentRequest& request) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    const pb::Operation& first = request.operations(0);
    const bool reads = first.has_read_records() || first.has_list_record_changes() ||
                       first.has_read_audit_events();
    return reads ? group_.Read(request) : group_.Apply(request);
  }

  Mutex mu_;
  metadata::testing::TestGroup group_ ABSL_GUARDED_BY(mu_){kSystemGroup};
  absl::Status status_ ABSL_GUARDED_BY(mu_);
  bool silent_ ABSL_GUARDED_BY(mu_) = false;
  int calls_ ABSL_GUARDED_BY(mu_) = 0;
  std::vector<metadata::SegmentCallback> held_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::control
