// Tending quotas: follows their tags and defaults, counts existing files, completes deletions and
// reports usage. Limits are enforced without this job.
#include <algorithm>
#include <map>
#include <set>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/mutex.h"
#include "common/return_if_error.h"
#include "common/shards.h"
#include "control/core/records/follow_records.h"
#include "control/core/records/test_scale.h"
#include "control/core/scheduler/queued_job.h"
#include "control/core/scheduler/stopped_jobs.h"
#include "control/file_systems/quotas/default_quotas.h"
#include "control/file_systems/quotas/full_quotas.h"
#include "control/file_systems/quotas/jobs.h"
#include "control/file_systems/quotas/quota_gauges.h"
#include "control/file_systems/quotas/quota_tags.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

constexpr int64_t kQuotaRoundMs = 1'000;
// After a change, the pause between two visits of a file system doubles up to the first of these.
// One without quotas is still visited, because a restore may bring some.
constexpr int64_t kQuotaSurveyMs = 10'000;
constexpr int64_t kNoQuotaSurveyMs = 300'000;
// With thousands of quotas the pause is longer, which bounds the rate of reads.
constexpr int64_t kPauseMsPerQuotaTag = 5;
constexpr int64_t kQuotaAccountsPerMs = 5;

// Quotas take turns, so that a large tree does not hold up a small one. False: there was no work.
absl::StatusOr<bool> AdvanceQuotas(const Clock& clock, metadata::QuotaAdmin& admin,
                                   const metadata::QuotaPage& all) {
  std::vector<pb::QuotaId> unsettled;
  for (const metadata::QuotaSummary& quota : all.quotas) {
    if (!quota.IsSettled()) unsettled.push_back(quota.id);
  }
  bool has_worked = !all.is_pinned && !all.unlabelled_shards.empty();
  if (has_worked) OPENEFS_RETURN_IF_ERROR(admin.Label(all.unlabelled_shards, std::nullopt));
  const int64_t end_ms = clock.MonotonicMs() + kQuotaRoundMs;
  while (!unsettled.empty() && clock.MonotonicMs() < end_ms) {
    for (const pb::QuotaId& id : std::exchange(unsettled, {})) {
      const absl::StatusOr<bool> stepped = admin.Advance(id);
      if (!stepped.ok()) return stepped.status();
      if (*stepped) unsettled.push_back(id);
      has_worked |= *stepped;
    }
  }
  return has_worked;
}

// What the job keeps between the steps for one version of a file system's record.
struct TendedFileSystem {
  explicit TendedFileSystem(const pb::EfsFileSystem& record) : fs(record), defaults(record) {}

  pb::EfsFileSystem fs;
  DefaultQuotaKeeper defaults;
  FullQuotaReporter full_quotas;
  Backoff pause{kQuotaRoundMs, kNoQuotaSurveyMs};
  int64_t next_visit_ms = INT64_MIN;
};

class TendQuotasJob final : public QueuedJob {
 public:
  TendQuotasJob()
      : QueuedJob({.max_running_per_lane = 2, .backoff = {kQuotaRoundMs, kQuotaSurveyMs}}) {}

  const char* name() const override { return "tend_quotas"; }
  int64_t interval_ms() const override { return kQuotaRoundMs; }

 private:
  absl::Status Discover(JobContext& context) override;
  absl::Status FollowFileSystems(JobContext& context) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Status FollowAccessPoints(JobContext& context) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  TaggedQuotas TagsOf(const pb::EfsFileSystem& file_system) const;
  // Returns the longest pause before the next visit.
  absl::StatusOr<int64_t> Visit(JobContext& context, TendedFileSystem& tended);
  absl::StatusOr<Requeue> VisitAndSchedule(JobContext& context, TendedFileSystem& tended);
  absl::StatusOr<Requeue> Tend(JobContext& context, TendedFileSystem& tended);

  QuotaGauges described_{""};  // /metrics names the gauges also while there is no quota

  // Guarded by mu_, which is held during calls to the system group only.
  mutable Mutex mu_;
  std::map<std::string, pb::EfsFileSystem> file_systems_;    // by id
  std::map<std::string, pb::EfsAccessPoint> access_points_;  // with quota tags, by record key
  std::map<std::string, QuotaGauges> gauges_;                // by file system
  std::set<std::string> changed_;                            // file systems
  uint64_t file_systems_revision_ = UINT64_MAX;
  uint64_t access_points_revision_ = UINT64_MAX;
};

absl::Status TendQuotasJob::FollowFileSystems(JobContext& context) {
  const auto note = [this](const metadata::Record& record) {
    const std::string id = record.key.substr(record.key.rfind('/') + 1);
    pb::EfsFileSystem now;
    if (!now.ParseFromString(record.value) || now.fs_id() == 0 || now.restoring() ||
        now.state() == pb::EFS_DELETING) {
      file_systems_.erase(id);
      Remove(id);
      return;
    }
    now.clear_policy();
    file_systems_[id] = now;
    changed_.insert(id);
  };
  metadata::RecordStore records(&context.metadata, context.signal);
  return FollowRecords(
      records, efs_keys::AllFileSystems(), &file_systems_revision_,
      [this] {
        file_systems_.clear();
        RemoveAll();
      },
      note);
}

absl::Status TendQuotasJob::FollowAccessPoints(JobContext& context) {
  const auto note = [this](const metadata::Record& record) {
    if (const auto old = access_points_.extract(record.key))
      changed_.insert(old.mapped().file_system());
    pb::EfsAccessPoint now;
    if (!now.ParseFromString(record.value) || !AnyPositive(LimitOfTags(now.tags()))) return;
    changed_.insert(now.file_system());
    access_points_[record.key] = std::move(now);
  };
  metadata::RecordStore records(&context.metadata, context.signal);
  return FollowRecords(
      records, efs_keys::AllAccessPoints(), &access_points_revision_,
      [this] { access_points_.clear(); }, note);
}

TaggedQuotas TendQuotasJob::TagsOf(const pb::EfsFileSystem& file_system) const {
  MutexLock lock(mu_);
  TaggedQuotas tagged;
  const pb::QuotaAmount limit = LimitOfTags(file_system.tags());
  if (AnyPositive(limit)) tagged[file_system.id()] = {"/", limit};
  for (const auto& [key, point] : access_points_) {
    if (point.file_system() == file_system.id())
      tagged[point.id()] = {point.root_path(), LimitOfTags(point.tags())};
  }
  return tagged;
}

absl::StatusOr<int64_t> TendQuotasJob::Visit(JobContext& context, TendedFileSystem& tended) {
  const pb::EfsFileSystem& fs = tended.fs;
  metadata::QuotaAdmin admin(&context.metadata, fs.fs_id(), context.signal);
  const absl::StatusOr<metadata::QuotaPage> all = admin.ListAll();
  if (!all.ok()) return all.status();
  if (all->quotas.empty()) {
    MutexLock lock(mu_);
    gauges_.erase(fs.id());
  } else {
    MutexLock lock(mu_);
    gauges_.try_emplace(fs.id(), fs.id()).first->second.Set(all->quotas);
    // The quota of an access point that was just created must not look abandoned.
    OPENEFS_RETURN_IF_ERROR(FollowAccessPoints(context));
  }
  OPENEFS_RETURN_IF_ERROR(tended.full_quotas.Report(context, fs, all->quotas));
  const absl::StatusOr<bool> has_worked = AdvanceQuotas(context.clock, admin, *all);
  if (!has_worked.ok()) return has_worked.status();
  const TaggedQuotas tagged = TagsOf(fs);
  absl::StatusOr<bool> has_changed = false;
  if (!all->is_pinned && !fs.replication_destination())
    has_changed = ReconcileQuotaTags(context.metadata, context.signal, fs, tagged, all->quotas);
  if (!has_changed.ok()) return has_changed.status();
  // After a change by tags, `all` is out of date.
  if (!*has_changed && (!all->is_pinned || fs.replication_destination()))
    has_changed = tended.defaults.Apply(context, all->quotas);
  if (!has_changed.ok()) return has_changed.status();
  if (*has_worked || *has_changed) return 0;
  const bool is_idle =
      all->quotas.empty() && tagged.empty() && !all->is_pinned && !tended.defaults.IsActive();
  if (is_idle) return kNoQuotaSurveyMs;
  return ScaledWaitMs(kQuotaSurveyMs) + std::ssize(tagged) * kPauseMsPerQuotaTag +
         std::ssize(all->quotas) * ShardCount(fs.fs_id()) / kQuotaAccountsPerMs;
}

absl::StatusOr<Requeue> TendQuotasJob::VisitAndSchedule(JobContext& context,
                                                        TendedFileSystem& tended) {
  JobGuard guard(metadata::RecordStore(&context.metadata, context.signal), name(), tended.fs.id());
  const absl::StatusOr<int64_t> visit = guard.Run([&] { return Visit(context, tended); });
  // Other checks report silent groups, and file systems come and go.
  const absl::Status& status = visit.status();
  if (!absl::IsUnavailable(status) && !absl::IsNotFound(status)) OPENEFS_RETURN_IF_ERROR(status);
  const int64_t longest_ms = visit.value_or(kQuotaSurveyMs);
  if (longest_ms > 0) return Requeue::After(std::min(longest_ms, tended.pause.NextMs()));
  tended.pause.Reset();
  context.items.Add();
  return Requeue::Now();
}

// A visit reads all quotas. Between visits, the job only watches for new homes.
absl::StatusOr<Requeue> TendQuotasJob::Tend(JobContext& context, TendedFileSystem& tended) {
  if (!tended.defaults.IsActive()) return VisitAndSchedule(context, tended);
  // A path that cannot be read is left to the next visit.
  if (context.clock.MonotonicMs() >= tended.next_visit_ms ||
      tended.defaults.HaveHomesChanged(context).value_or(false)) {
    tended.next_visit_ms = INT64_MIN;
    OPENEFS_ASSIGN_OR_RETURN(const Requeue visit, VisitAndSchedule(context, tended));
    tended.next_visit_ms = context.clock.MonotonicMs() + visit.delay_ms;
  }
  return Requeue::After(std::clamp<int64_t>(tended.next_visit_ms - context.clock.MonotonicMs(), 0,
                                            tended.defaults.PauseMs()));
}

absl::Status TendQuotasJob::Discover(JobContext& context) {
  MutexLock lock(mu_);
  OPENEFS_RETURN_IF_ERROR(FollowFileSystems(context));
  if (access_points_revision_ != file_systems_revision_)
    OPENEFS_RETURN_IF_ERROR(FollowAccessPoints(context));
  for (const std::string& id : std::exchange(changed_, {})) {
    if (!file_systems_.contains(id)) continue;
    const pb::EfsFileSystem& fs = file_systems_.at(id);
    auto step = [this, tended = TendedFileSystem(fs)](JobContext& own) mutable {
      return Tend(own, tended);
    };
    Add(id, step, absl::StrCat(context.metadata.GroupOf(fs.fs_id())));
  }
  std::erase_if(gauges_, [this](const auto& each) { return !Contains(each.first); });
  for (auto& [id, gauges] : gauges_) gauges.KeepShown();
  return absl::OkStatus();
}

}  // namespace

std::unique_ptr<Job> MakeTendQuotasJob() { return std::make_unique<TendQuotasJob>(); }

}  // namespace openefs::control
