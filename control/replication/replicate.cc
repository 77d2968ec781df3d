// Runs the steps of each destination on a thread of their own, so that a slow peer delays neither
// other peers, nor a failover, nor the renewal of the lease.
#include <algorithm>
#include <chrono>
#include <future>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "common/log.h"
#include "common/metrics/gauge_table.h"
#include "control/records/follow_records.h"
#include "control/records/typed_records.h"
#include "control/replication/destination.h"
#include "control/replication/jobs.h"
#include "control/replication/lag.h"
#include "control/replication/peer_client.h"
#include "control/replication/source.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

// A step holds two batches here, and one of the 16 threads of the peer's API server.
constexpr int kStepsPerQueue = 4;
constexpr int64_t kFirstStepRetryMs = 500;
constexpr int64_t kMaxStepRetryMs = 10'000;
// A process that has lost the lease stops exporting after so long.
constexpr int64_t kLagShownMs = 30'000;

absl::Status StepOf(const ReplicationServices& services, const RootKeyPtr& root_key,
                    const pb::EfsReplication& replication) {
  metadata::RecordStore records(&services.metadata, services.signal);
  absl::StatusOr<std::unique_ptr<PeerClient>> peer;
  const auto call_source = [&](const pb::PeerRequest& request) -> absl::StatusOr<std::string> {
    if (request.replication() != replication.id())
      return absl::CancelledError("the replication has changed");
    if (replication.peer().empty()) {
      return ServeDestination(services, replication.account(), replication.other_file_system(),
                              request);
    }
    if (!peer.ok())
      peer = PeerClient::Open(records, root_key.get(), replication.account(), replication.peer(),
                              services.signal);
    if (!peer.ok()) return peer.status();
    return (*peer)->Call(replication, request);
  };
  return RunDestinationStep(services, replication.account(), replication.file_system(),
                            call_source);
}

class ReplicateJob final : public Job {
 public:
  ReplicateJob(ReplicationServices::FindHome find_home, RootKeyPtr root_key)
      : find_home_(std::move(find_home)), root_key_(std::move(root_key)) {}

  const char* name() const override { return "replicate"; }
  int64_t interval_ms() const override { return 100; }
  int64_t idle_interval_ms() const override { return 1'000; }

  absl::StatusOr<RoundEnd> RunRound(JobContext& context) override {
    CollectSteps(context);
    OPENEFS_RETURN_IF_ERROR(Follow(context));
    if (replications_.empty()) return RoundEnd::kIdle;
    const auto now_ms = ClusterTimeMs(context.metadata, context.signal);
    if (!now_ms.ok()) return now_ms.status();
    ExportLag(*now_ms);
    StartSteps(context, *now_ms);
    return running_.empty() ? RoundEnd::kIdle : RoundEnd::kDone;
  }

 private:
  struct Entry {
    pb::EfsReplication record;
    int64_t not_before_ms = 0;  // monotonic
    int64_t retry_ms = 0;
  };

  absl::Status Follow(JobContext& context) {
    metadata::RecordStore records(&context.metadata, context.signal);
    const auto forget_all = [this] {
      for (const auto& [id, entry] : replications_) gauges_.Remove(id);
      replications_.clear();
    };
    const auto note = [this](const metadata::Record& record) {
      const std::string id = record.key.substr(record.key.rfind('/') + 1);
      Entry& entry = replications_[id];
      if (record.revision == 0 || !entry.record.ParseFromString(record.value)) {
        replications_.erase(id);
        gauges_.Remove(id);
      } else if (entry.record.deleting()) {
        entry.not_before_ms = 0;
      }
    };
    const absl::Status followed =
        FollowRecords(records, efs_keys::AllReplications(), &revision_, forget_all, note);
    // Feature version 1 has no records.
    return absl::IsFailedPrecondition(followed) ? absl::OkStatus() : followed;
  }

  void ExportLag(uint64_t now_ms) {
    gauges_.ShowForMs(kLagShownMs);
    for (const auto& [id, entry] : replications_) {
      metrics::GaugeTable::Row row = {std::nullopt,
                                      IsReplicaLate(entry.record, now_ms) ? 1.0 : 0.0};
      if (const auto lag_ms = ReplicaLagMs(entry.record, now_ms))
        row[0] = static_cast<double>(*lag_ms) / 1'000;
      gauges_.Set(id, std::move(row));
    }
  }

  // Those that have waited longest go first.
  void StartSteps(JobContext& context, uint64_t now_ms) {
    std::multimap<int64_t, const pb::EfsReplication*> due;
    for (const auto& [id, entry] : replications_) {
      if (entry.not_before_ms <= context.clock.MonotonicMs() &&
          IsDestinationDue(entry.record, now_ms)) {
        due.emplace(entry.not_before_ms, &entry.record);
      }
    }
    const ReplicationServices services{context.metadata, context.blobs, find_home_, context.clock,
                                       context.signal};
    for (const auto& [since_ms, record] : due) {
      auto& queue = running_[record->deleting() ? "failover" : "peer " + record->peer()];
      if (std::ssize(queue) == kStepsPerQueue || queue.contains(record->file_system())) continue;
      queue[record->file_system()] =
          std::async(std::launch::async, StepOf, services, root_key_, *record);
    }
  }

  void CollectSteps(JobContext& context) {
    for (auto& [name, queue] : running_) {
      for (auto& [id, step] : queue) {
        if (step.wait_for(std::chrono::seconds(0)) == std::future_status::ready)
          NoteOutcome(context, id, step.get());
      }
      std::erase_if(queue, [](const auto& step) { return !step.second.valid(); });
    }
    std::erase_if(running_, [](const auto& queue) { return queue.second.empty(); });
  }

  void NoteOutcome(JobContext& context, const std::string& id, const absl::Status& outcome) {
    if (!replications_.contains(id)) return;
    Entry& entry = replications_.at(id);
    entry.retry_ms =
        outcome.ok() ? 0 : std::clamp(2 * entry.retry_ms, kFirstStepRetryMs, kMaxStepRetryMs);
    entry.not_before_ms = context.clock.MonotonicMs() + entry.retry_ms;
    if (outcome.ok()) {
      context.items.Add();
    } else if (!absl::IsCancelled(outcome)) {
      Log(LogLevel::kWarning, "control.replication.failed",
          {{"file_system", id}, {"error", outcome.ToString()}});
    }
  }

  const ReplicationServices::FindHome find_home_;
  const RootKeyPtr root_key_;
  uint64_t revision_ = UINT64_MAX;
  std::map<std::string, Entry> replications_;  // by local file system
  metrics::GaugeTable gauges_{
      "file_system",
      {{"openefs_efs_time_since_last_sync_seconds",
        "TimeSinceLastSync: age of the state that the destination shows"},
       {"openefs_replication_late", "1 while a replica is more than 15 minutes behind"}}};
  // By queue and file system. Destroying a future waits for its step, which the signal has stopped.
  std::map<std::string, std::map<std::string, std::future<absl::Status>>> running_;
};

}  // namespace

std::unique_ptr<Job> MakeReplicateJob(ReplicationServices::FindHome find_home,
                                      RootKeyPtr root_key) {
  return std::make_unique<ReplicateJob>(std::move(find_home), std::move(root_key));
}

}  // namespace openefs::control
