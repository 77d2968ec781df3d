#include "metadata/client/record_watcher.h"

#include <catch2/catch.hpp>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "common/check.h"
#include "metadata/contract/mutations.h"
#include "metadata/kv/kv.h"
#include "metadata/kv/transaction.h"
#include "metadata/ops/driver/segment.h"
#include "tests/common/wait.h"

namespace openefs::metadata {
namespace {

// The system group's state machine, in memory.
class SystemGroup final : public MetadataClient {
 public:
  void Execute(std::unique_ptr<pb::SegmentRequest> request, SegmentCallback done) override {
    auto response = std::make_unique<pb::SegmentResponse>();
    if (holds_polls) response->set_poll_index(1);
    if (request->poll_index() != 0) {
      ++held_polls;
      return;
    }
    absl::Status refusal;
    {
      MutexLock lock(mu_);
      if (request->operations(0).has_list_record_changes()) refusal = refusal_;
      if (refusal.ok()) Serve(*request, response.get());
    }
    if (refusal.ok()) return done(std::move(response));
    ++refused;
    done(refusal);
  }

  // What who asks for changes hears from now on, unless it is OK.
  void Refuse(absl::Status refusal) {
    MutexLock lock(mu_);
    refusal_ = std::move(refusal);
  }

  void Put(const std::string& key, const std::string& value) {
    OPENEFS_CHECK(*RecordStore(this).Change(RecordChange().Put(key, value)));
  }
  void Remove(const std::string& key) {
    OPENEFS_CHECK(*RecordStore(this).Change(RecordChange().Remove(key)));
  }

  std::atomic<bool> holds_polls = false;  // for ever
  std::atomic<int> held_polls = 0;
  std::atomic<int> refused = 0;

 private:
  void Serve(const pb::SegmentRequest& request, pb::SegmentResponse* response)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    Transaction txn(engine_->Snapshot());
    ApplyEnvironment environment;
    environment.group = kSystemGroup;
    environment.raft_index = ++index_;
    if (!SegmentMutates(request)) return ReadSegment(txn, environment, request, response);
    ApplySegment(txn, environment, request, response);
    OPENEFS_CHECK(engine_->Write(txn.TakeWrites()).ok());
  }

  Mutex mu_;
  const std::unique_ptr<KvEngine> engine_ = MakeMemoryKv();
  uint64_t index_ ABSL_GUARDED_BY(mu_) = 0;
  absl::Status refusal_ ABSL_GUARDED_BY(mu_);
};

// What a watcher has said so far: the last value of each key; "gone" for those that are.
class Heard {
 public:
  void Take(const std::vector<Record>& news) {
    MutexLock lock(mu_);
    for (const Record& record : news) {
      values_[record.key] = record.revision == 0 ? "gone" : record.value;
    }
    ++answers_;
    changed_.SignalAll();
  }
  // What there is after one more answer that was asked for from now on.
  std::map<std::string, std::string> Next() {
    MutexLock lock(mu_);
    const int enough = answers_ + 2;  // the next one may be under way
    while (answers_ < enough) changed_.Wait(mu_);
    return values_;
  }

 private:
  Mutex mu_;
  CondVar changed_;
  int answers_ ABSL_GUARDED_BY(mu_) = 0;
  std::map<std::string, std::string> values_ ABSL_GUARDED_BY(mu_);
};

using Values = std::map<std::string, std::string>;

struct Watched {
  Watched() {
    group.Put("a/1", "one");
    group.Put("b/1", "not followed");
  }
  SystemGroup group;
  Heard heard;
  RecordWatcher watcher{&group, {"a/", "c/"}, [this](const auto& news) { heard.Take(news); }};
};

TEST_CASE("a record watcher has the records below its prefixes, and hears of changes") {
  Watched w;
  w.group.Put("c/1", "new");
  CHECK(w.heard.Next() == Values{{"a/1", "one"}, {"c/1", "new"}});
  CHECK(w.watcher.complete());
  w.group.Put("a/1", "changed");
  w.group.Remove("c/1");
  w.group.Put("b/2", "not followed");
  CHECK(w.heard.Next() == Values{{"a/1", "changed"}, {"c/1", "gone"}});
  CHECK(w.watcher.Find("a/1").value == "changed");
  CHECK(w.watcher.Find("a/1").revision != 0);
  CHECK(w.watcher.Find("c/1").revision == 0);
  CHECK(w.watcher.Find("b/1").revision == 0);
}

TEST_CASE("a record watcher that was away for long finds out what is gone") {
  Watched w;
  w.group.Put("a/2", "two");
  (void)w.heard.Next();
  CHECK_FALSE(w.watcher.IsSilentFor(10 * RecordWatcher::kPollMs));
  w.group.Refuse(absl::UnavailableError("no leader"));
  w.group.Remove("a/1");
  // More than anybody remembers.
  for (int i = 0; i < 10'100; ++i) w.group.Put("b/2", std::to_string(i));
  CHECK(w.watcher.Find("a/1").value == "one");
  Await([&] { return w.watcher.IsSilentFor(2 * RecordWatcher::kPollMs); });
  w.group.Refuse(absl::OkStatus());
  CHECK(w.heard.Next() == Values{{"a/1", "gone"}, {"a/2", "two"}});
}

TEST_CASE("long polls: a refresh of the records overtakes one") {
  Watched w;
  w.group.holds_polls = true;
  Await([&] { return w.group.held_polls == 1; });
  const int64_t heard_ms = w.watcher.heard_ms();
  w.group.Put("a/2", "two");
  w.watcher.Refresh();
  Await([&] { return w.watcher.heard_ms() > heard_ms; });
  CHECK(w.watcher.Find("a/2").value == "two");
}

TEST_CASE("a record watcher does not take a refusal for a cluster without records") {
  SystemGroup group;
  group.Refuse(absl::InvalidArgumentError("operation unset"));
  RecordWatcher watcher(&group, {"a/"}, [](const auto&) {});
  Await([&] { return group.refused >= 2; });
  CHECK_FALSE(watcher.complete());
  group.Refuse(absl::OkStatus());
  Await([&] { return watcher.complete(); });
  CHECK(watcher.Find("a/1").revision == 0);
}

}  // namespace
}  // namespace openefs::metadata
