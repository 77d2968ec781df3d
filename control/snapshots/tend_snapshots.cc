// Brings the snapshots in the shards in line with their records and policy. A file system is
// visited when one of those changes, and when a schedule or an expiry is due.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/log.h"
#include "control/groups/snapshot_coordinator.h"
#include "control/records/follow_records.h"
#include "control/records/typed_records.h"
#include "control/scheduler/job_failures.h"
#include "control/snapshots/catalog.h"
#include "control/snapshots/jobs.h"
#include "control/snapshots/retention.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

// A caller that has not finished its snapshot after so long is presumed dead.
constexpr uint64_t kAbandonedAfterMs = 120'000;
constexpr uint64_t kVisitAgainMs = 5'000;  // after a failure
constexpr uint64_t kInUseRecheckMs = 3'600'000;
// These two keep a round well within the job's lease.
constexpr int kPurgesPerVisit = 4;
constexpr int64_t kVisitsPerRoundMs = 3'000;

class SnapshotUpkeep {
 public:
  SnapshotUpkeep(JobContext& context, const pb::EfsFileSystem& owner, uint64_t now_ms)
      : context_(context),
        owner_(owner),
        now_ms_(now_ms),
        prefix_(efs_keys::SnapshotRecordsOf(owner.account(), owner.id())),
        policy_key_(efs_keys::SnapshotPolicy(owner.account(), owner.id())),
        records_(&context.metadata, context.signal),
        catalog_(&context.metadata, context.signal, owner.account(), owner.id()),
        shards_(&context.metadata, context.signal, owner.fs_id()) {}

  // Returns the time of the next visit.
  absl::StatusOr<uint64_t> Visit() {
    const auto found = ReadTyped<pb::EfsSnapshotPolicy>(records_, policy_key_);
    if (!found.ok() && !absl::IsNotFound(found.status())) return found.status();
    const auto policy = found.value_or(pb::EfsSnapshotPolicy());
    // Deletion must go on when no snapshot can be taken, for example on full disks.
    absl::Status status = ApplyDirectorySetting(policy);
    for (const auto& schedule : policy.schedules()) status.Update(RunSchedule(schedule));
    status.Update(Reconcile(policy));
    if (!status.ok() && next_ms_ > now_ms_) return status;
    return next_ms_;
  }

 private:
  void VisitAt(uint64_t time_ms) { next_ms_ = std::min(next_ms_, time_ms); }

  absl::Status UpdatePolicy(absl::FunctionRef<void(pb::EfsSnapshotPolicy&)> update) {
    return Decide(records_, [&](Draft& draft) {
      auto policy = draft.Find<pb::EfsSnapshotPolicy>(policy_key_);
      if (!policy) return false;
      update(*policy);
      draft.Put(policy_key_, *policy);
      return true;
    });
  }

  absl::Status ApplyDirectorySetting(const pb::EfsSnapshotPolicy& policy) {
    if (!policy.directory_pending()) return absl::OkStatus();
    OPENEFS_RETURN_IF_ERROR(shards_.SetDirectory(!policy.directory_disabled()));
    return UpdatePolicy([&](pb::EfsSnapshotPolicy& current) {
      current.set_directory_pending(current.directory_disabled() != policy.directory_disabled());
    });
  }

  // Periods that were missed are not made up for.
  absl::Status RunSchedule(const pb::EfsSnapshotPolicy::Schedule& schedule) {
    const SchedulePeriod period = SchedulePeriodAt(schedule, now_ms_);
    VisitAt(period.end_ms);
    if (schedule.last_period_ms() == period.start_ms) return absl::OkStatus();
    const auto taken = catalog_.Take(
        {.id = SnapshotIdFor(absl::StrCat(prefix_, schedule.name(), "/", period.start_ms)),
         .name = DatedSnapshotName(schedule.name(), now_ms_),
         .origin = pb::EfsSnapshot::SCHEDULE,
         .schedule = schedule.name()});
    if (absl::IsUnavailable(taken.status()) && owner_.replication_destination()) {
      VisitAt(now_ms_ + kVisitAgainMs);  // a sync is running
      return absl::OkStatus();
    }
    if (!taken.ok()) return taken.status();
    context_.items.Add();
    return UpdatePolicy([&](pb::EfsSnapshotPolicy& current) {
      for (auto& each : *current.mutable_schedules()) {
        if (each.name() == schedule.name()) each.set_last_period_ms(period.start_ms);
      }
    });
  }

  absl::Status Reconcile(const pb::EfsSnapshotPolicy& policy) {
    // In this order, a snapshot without a record cannot be one that is just being taken.
    const auto stored = shards_.List();
    if (absl::IsUnimplemented(stored.status())) return RemoveRecordsUnder(records_, prefix_);
    if (!stored.ok()) return stored.status();
    const auto listed = catalog_.List();
    if (!listed.ok()) return listed.status();

    const std::set<std::string> surplus = SurplusSnapshots(policy, *listed);
    std::set<std::string> wanted;
    absl::Status status;
    for (const pb::EfsSnapshot& snapshot : *listed) {
      if (snapshot.state() == pb::EfsSnapshot::DELETING) continue;
      wanted.insert(snapshot.id());
      status.Update(snapshot.state() == pb::EfsSnapshot::CREATING
                        ? ResolveAttempt(snapshot, *stored)
                        : Expire(snapshot, surplus.contains(snapshot.id())));
    }
    std::set<std::string> remaining;
    for (const pb::SnapshotRecord& snapshot : stored->snapshots()) {
      remaining.insert(snapshot.uuid());
      if (wanted.contains(snapshot.uuid())) continue;
      const absl::Status dropped = snapshot.state() == pb::SnapshotRecord::DELETING
                                       ? absl::OkStatus()
                                       : shards_.Drop(snapshot.number());
      status.Update(dropped);
      if (dropped.ok()) VisitAt(now_ms_ + 1);  // to remove its record
    }
    for (const pb::EfsSnapshot& snapshot : *listed) {
      if (!wanted.contains(snapshot.id()) && !remaining.contains(snapshot.id()))
        status.Update(RemoveRecord(snapshot));
    }
    status.Update(Purge());
    return status;
  }

  absl::Status ResolveAttempt(const pb::EfsSnapshot& snapshot, const pb::SnapshotsResult& stored) {
    if (now_ms_ < snapshot.attempted_ms() + kAbandonedAfterMs) {
      VisitAt(snapshot.attempted_ms() + kAbandonedAfterMs);
      return absl::OkStatus();
    }
    const bool is_published = std::ranges::any_of(stored.snapshots(), [&](const auto& each) {
      return each.uuid() == snapshot.id() && each.state() == pb::SnapshotRecord::PUBLISHED;
    });
    if (is_published) return catalog_.Take({.id = snapshot.id()}).status();
    return DeleteIf(snapshot, [&](const pb::EfsSnapshot& current) {
      return current.state() == pb::EfsSnapshot::CREATING &&
             current.attempted_ms() == snapshot.attempted_ms();
    });
  }

  absl::Status Expire(const pb::EfsSnapshot& snapshot, bool surplus) {
    const auto has_expired = [&](const pb::EfsSnapshot& record) {
      return SnapshotExpiryMs(record, surplus) <= now_ms_ &&
             UserOfSnapshot(owner_, record, now_ms_).empty();
    };
    if (has_expired(snapshot)) return DeleteIf(snapshot, has_expired);
    const uint64_t expiry_ms = SnapshotExpiryMs(snapshot, surplus);
    VisitAt(expiry_ms > now_ms_ ? expiry_ms : now_ms_ + kInUseRecheckMs);
    return absl::OkStatus();
  }

  absl::Status DeleteIf(const pb::EfsSnapshot& snapshot,
                        absl::FunctionRef<bool(const pb::EfsSnapshot&)> condition) {
    return Decide(records_, [&](Draft& draft) {
      auto current = draft.Find<pb::EfsSnapshot>(prefix_ + snapshot.id());
      if (!current || !condition(*current)) return false;
      current->set_state(pb::EfsSnapshot::DELETING);
      draft.Put(prefix_ + snapshot.id(), *current);
      return true;
    });
  }

  absl::Status RemoveRecord(const pb::EfsSnapshot& snapshot) {
    context_.items.Add();
    return Decide(records_, [&](Draft& draft) {
      const auto current = draft.Find<pb::EfsSnapshot>(prefix_ + snapshot.id());
      draft.Remove(prefix_ + snapshot.id());
      return current && current->state() == pb::EfsSnapshot::DELETING;
    });
  }

  absl::Status Purge() {
    for (int i = 0; i < kPurgesPerVisit; ++i) {
      const auto more = shards_.Purge();
      if (!more.ok() || !*more) return more.status();
    }
    VisitAt(now_ms_);
    return absl::OkStatus();
  }

  JobContext& context_;
  const pb::EfsFileSystem& owner_;
  const uint64_t now_ms_;
  const std::string prefix_;
  const std::string policy_key_;
  metadata::RecordStore records_;
  SnapshotCatalog catalog_;
  SnapshotCoordinator shards_;
  uint64_t next_ms_ = kSnapshotNeverDue;
};

class TendSnapshotsJob final : public Job {
 public:
  const char* name() const override { return "tend_snapshots"; }
  int64_t interval_ms() const override { return 1'000; }

  absl::StatusOr<RoundEnd> RunRound(JobContext& context) override {
    metadata::RecordStore records(&context.metadata, context.signal);
    const absl::Status followed = FollowRecords(
        records, efs_keys::AllSnapshotRecords(), &revision_, [] {},
        [this](const metadata::Record& record) { NoteChange(record.key); });
    if (absl::IsFailedPrecondition(followed)) return RoundEnd::kIdle;  // no records at version 1
    if (!followed.ok()) return followed;
    if (visits_.empty()) return RoundEnd::kIdle;
    const auto now_ms = ClusterTimeMs(context.metadata, context.signal);
    if (!now_ms.ok()) return now_ms.status();
    const int64_t deadline_ms = context.clock.MonotonicMs() + kVisitsPerRoundMs;
    for (const auto& [visited_ms, owner] : Due(*now_ms)) {
      if (context.clock.MonotonicMs() > deadline_ms) break;
      const auto next_ms = Visit(context, owner, *now_ms);
      if (context.signal->Stopped()) return absl::CancelledError("stopping");
      Reschedule(owner, *now_ms, next_ms);
    }
    return Due(*now_ms).empty() ? RoundEnd::kDone : RoundEnd::kMore;
  }

 private:
  using Owner = std::pair<std::string, std::string>;  // account and file system
  struct Visits {
    uint64_t last_ms = 0;
    uint64_t next_ms = 0;
    bool failed = false;
  };

  void NoteChange(const std::string& key) {
    const Owner owner = absl::StrSplit(key.substr(efs_keys::AllSnapshotRecords().size()), '/');
    if (!visits_[owner].failed) visits_[owner].next_ms = 0;
  }

  // By the time of their last visit.
  std::multimap<uint64_t, Owner> Due(uint64_t now_ms) const {
    std::multimap<uint64_t, Owner> due;
    for (const auto& [owner, visits] : visits_) {
      if (visits.next_ms <= now_ms) due.emplace(visits.last_ms, owner);
    }
    return due;
  }

  void Reschedule(const Owner& owner, uint64_t now_ms, const absl::StatusOr<uint64_t>& next_ms) {
    visits_[owner] = {now_ms, next_ms.value_or(now_ms + kVisitAgainMs), !next_ms.ok()};
    if (visits_[owner].next_ms == kSnapshotNeverDue) visits_.erase(owner);
    if (next_ms.ok()) return;
    FailuresOf(*this).Add();
    Log(LogLevel::kWarning, "control.snapshots.failed",
        {{"file_system", owner.second}, {"error", next_ms.status().ToString()}});
  }

  static absl::StatusOr<uint64_t> Visit(JobContext& context, const Owner& owner, uint64_t now_ms) {
    metadata::RecordStore records(&context.metadata, context.signal);
    const auto file_system =
        ReadTyped<pb::EfsFileSystem>(records, efs_keys::FileSystem(owner.first, owner.second));
    if (!file_system.ok() && !absl::IsNotFound(file_system.status())) return file_system.status();
    if (file_system.ok() && file_system->state() != pb::EFS_DELETING) {
      return SnapshotUpkeep(context, *file_system, now_ms).Visit();
    }
    OPENEFS_RETURN_IF_ERROR(
        RemoveRecordsUnder(records, efs_keys::SnapshotRecordsOf(owner.first, owner.second)));
    return kSnapshotNeverDue;
  }

  uint64_t revision_ = UINT64_MAX;
  std::map<Owner, Visits> visits_;
};

}  // namespace

std::unique_ptr<Job> MakeTendSnapshotsJob() { return std::make_unique<TendSnapshotsJob>(); }

}  // namespace openefs::control
