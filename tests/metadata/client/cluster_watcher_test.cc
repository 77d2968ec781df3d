#include "metadata/client/cluster_watcher.h"

#include <atomic>
#include <catch2/catch.hpp>
#include <future>
#include <utility>
#include <vector>

namespace openefs::metadata {
namespace {

// Answers from a state that the test sets; can refuse, or keep its callers waiting.
class FakeClient final : public MetadataClient {
 public:
  void Execute(std::unique_ptr<pb::SegmentRequest> request, SegmentCallback done) override {
    const uint64_t known = request->operations(0).get_cluster_state().known_epoch();
    auto response = std::make_unique<pb::SegmentResponse>();
    {
      MutexLock lock(mu_);
      ++asked_;
      changed_.SignalAll();
      if (holds_polls) response->set_poll_index(1);
      if (silent_ || request->poll_index() != 0) {
        kept_.push_back(std::move(done));
        changed_.SignalAll();
        return;
      }
      if (down_) response = nullptr;
      if (response != nullptr) Fill(known, response->add_results());
    }
    if (response == nullptr) {
      done(absl::UnavailableError("no leader"));
    } else {
      done(std::move(response));
    }
  }

  void Set(uint64_t epoch) {
    MutexLock lock(mu_);
    epoch_ = epoch;
  }
  void SetDown(bool down) {
    MutexLock lock(mu_);
    down_ = down;
  }
  void SetSilent() {
    MutexLock lock(mu_);
    silent_ = true;
  }
  // From now on.
  void WaitForAsked(int times) {
    MutexLock lock(mu_);
    const int enough = asked_ + times;
    while (asked_ < enough) changed_.Wait(mu_);
  }
  std::vector<SegmentCallback> WaitForKept() {
    MutexLock lock(mu_);
    while (kept_.empty()) changed_.Wait(mu_);
    return std::exchange(kept_, {});
  }

  bool holds_polls = false;  // for ever; set before the first call

 private:
  void Fill(uint64_t known, pb::OperationResult* result) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    if (epoch_ == 0) {
      result->set_error(pb::FS_NOENT);
      return;
    }
    pb::ClusterState* state = result->mutable_cluster_state();
    state->set_time_ms(epoch_ * 1'000'000);
    state->mutable_map()->set_epoch(epoch_);
    if (epoch_ != known) state->add_file_systems()->set_fs_id(epoch_ * 100);
  }

  Mutex mu_;
  CondVar changed_;
  uint64_t epoch_ ABSL_GUARDED_BY(mu_) = 0;
  int asked_ ABSL_GUARDED_BY(mu_) = 0;
  bool down_ ABSL_GUARDED_BY(mu_) = false;
  bool silent_ ABSL_GUARDED_BY(mu_) = false;
  std::vector<SegmentCallback> kept_ ABSL_GUARDED_BY(mu_);
};

// What a watcher told.
class Seen {
 public:
  void Add(const ClusterStatePtr& state) {
    MutexLock lock(mu_);
    states_.push_back(state);
    changed_.SignalAll();
  }
  std::vector<ClusterStatePtr> WaitFor(size_t count) {
    MutexLock lock(mu_);
    while (states_.size() < count) changed_.Wait(mu_);
    return states_;
  }
  size_t size() {
    MutexLock lock(mu_);
    return states_.size();
  }

 private:
  Mutex mu_;
  CondVar changed_;
  std::vector<ClusterStatePtr> states_ ABSL_GUARDED_BY(mu_);
};

}  // namespace

TEST_CASE("a watcher tells each new epoch once, whole") {
  FakeClient client;
  Seen seen;
  ClusterWatcher watcher(
      &client, [&](const ClusterStatePtr& state) { seen.Add(state); }, 1);
  client.WaitForAsked(2);
  CHECK(seen.size() == 0);  // not formatted yet
  CHECK(watcher.Latest() == nullptr);
  client.Set(3);
  seen.WaitFor(1);
  client.WaitForAsked(3);
  client.Set(2);  // a replica that lags behind
  client.WaitForAsked(3);
  client.SetDown(true);
  client.WaitForAsked(3);
  client.Set(7);
  client.SetDown(false);
  const auto states = seen.WaitFor(2);
  client.WaitForAsked(3);
  CHECK(seen.size() == 2);
  CHECK(states[0]->map().epoch() == 3);
  CHECK(states[0]->file_systems(0).fs_id() == 300);
  CHECK(states[1]->file_systems(0).fs_id() == 700);
  CHECK(watcher.Latest() == states[1]);
  CHECK(MapOf(states[1])->epoch() == 7);
}

TEST_CASE("a watcher tells with every answer what time it is") {
  FakeClient client;
  client.Set(1);
  std::atomic<int64_t> time_ms{0};
  std::atomic<int> told{0};
  Seen seen;
  ClusterWatcher watcher(
      &client,
      [&](const ClusterStatePtr& state) {
        CHECK(time_ms == 1'000'000);  // first the time, then what needs it
        seen.Add(state);
      },
      1,
      [&](int64_t now_ms) {
        time_ms = now_ms;
        ++told;
      });
  seen.WaitFor(1);
  client.WaitForAsked(5);
  CHECK(told >= 4);  // also where nothing has changed
}

TEST_CASE("a watcher stops while a reply is due, and the late reply does no harm") {
  FakeClient client;
  client.Set(1);
  client.SetSilent();
  std::vector<SegmentCallback> kept;
  {
    ClusterWatcher watcher(
        &client, [](const ClusterStatePtr&) { FAIL("no state came"); }, 1);
    kept = client.WaitForKept();
  }
  REQUIRE(kept.size() == 1);
  auto response = std::make_unique<pb::SegmentResponse>();
  response->add_results()->mutable_cluster_state()->mutable_map()->set_epoch(1);
  kept[0](std::move(response));
}

TEST_CASE("who needs the newest state gets it at once, or hears that nobody answers") {
  FakeClient client;
  client.Set(1);
  Seen seen;
  auto watcher = std::make_unique<ClusterWatcher>(
      &client, [&](const ClusterStatePtr& state) { seen.Add(state); }, 3'600'000);
  seen.WaitFor(1);
  const ClusterWatcher::Refresh refresh = watcher->Refresher();
  const auto ask = [&refresh] {
    std::promise<bool> answer;
    refresh([&answer](bool fresh) { answer.set_value(fresh); });
    return answer.get_future().get();
  };
  CHECK(ask());
  CHECK(seen.size() == 1);
  client.Set(5);
  CHECK(ask());
  CHECK(seen.size() == 2);  // before the answer
  client.SetDown(true);
  CHECK_FALSE(ask());
  watcher.reset();
  CHECK_FALSE(ask());
}

TEST_CASE("long polls: a refresh of the cluster state overtakes one") {
  FakeClient client;
  client.holds_polls = true;
  client.Set(1);
  ClusterWatcher watcher(
      &client, [](const ClusterStatePtr&) {}, 1);
  client.WaitForKept();
  client.Set(2);
  std::promise<bool> fresh;
  watcher.Refresher()([&fresh](bool is_fresh) { fresh.set_value(is_fresh); });
  CHECK(fresh.get_future().get());
  CHECK(watcher.Latest()->map().epoch() == 2);
  CHECK(client.WaitForKept().size() == 1);
}

TEST_CASE("a watcher that sleeps stops at once") {
  FakeClient client;
  client.Set(1);
  Seen seen;
  ClusterWatcher watcher(
      &client, [&](const ClusterStatePtr& state) { seen.Add(state); }, 3'600'000);
  seen.WaitFor(1);
  watcher.Stop();
  watcher.Stop();
}

}  // namespace openefs::metadata
