// The metadata service in memory: the real state machines of the system group and of a group with
// one namespace. Something may come between a change and its answer.
#pragma once

#include <functional>
#include <memory>
#include <utility>

#include "common/mutex.h"
#include "metadata/client/metadata_client.h"
#include "tests/control/support/system_group.h"
#include "tests/metadata/state/test_group.h"

namespace openefs::control {

class TestCluster final : public metadata::MetadataClient {
 public:
  void Execute(std::unique_ptr<pb::SegmentRequest> request,
               metadata::SegmentCallback done) override {
    if (request->group() != kSystemGroup) return ReadNamespace(*request, std::move(done));
    if (request->operations(0).has_change_records()) {
      if (before_change) std::exchange(before_change, nullptr)();
      if (answer_lost) {
        system.Execute(std::make_unique<pb::SegmentRequest>(*request), [](auto) {});
        std::exchange(answer_lost, nullptr)();  // and then the client sends it again
      }
    }
    system.Execute(std::move(request), std::move(done));
  }

  // Only while no request runs.
  metadata::testing::TestGroup& namespaces() ABSL_NO_THREAD_SAFETY_ANALYSIS { return namespaces_; }

  // Each happens once: before the next change, or behind it where its answer gets lost.
  std::function<void()> before_change;
  std::function<void()> answer_lost;

  SystemGroup system;
  bool namespaces_answer = true;

 private:
  void ReadNamespace(const pb::SegmentRequest& request, metadata::SegmentCallback done) {
    if (!namespaces_answer) return done(absl::UnavailableError("no leader"));
    MutexLock lock(mu_);
    done(std::make_unique<pb::SegmentResponse>(namespaces_.Read(request)));
  }

  Mutex mu_;
  metadata::testing::TestGroup namespaces_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::control
