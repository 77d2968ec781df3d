// Compares the cluster's own stores with its records. A daily pass over each series checks every
// recovery point and reads the next share of its data.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_split.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "common/text.h"
#include "control/backup/engine/stores.h"
#include "control/backup/engine/verify.h"
#include "control/backup/service/import.h"
#include "control/backup/service/jobs.h"
#include "control/backup/service/record_keys.h"
#include "control/backup/service/recovery_points.h"
#include "control/backup/service/series.h"
#include "control/backup/service/verification.h"
#include "control/core/records/follow_records.h"
#include "control/core/records/test_scale.h"
#include "control/core/records/typed_records.h"
#include "control/core/scheduler/queued_job.h"

namespace openefs::control {
namespace {

constexpr uint64_t kFirstVerifyDelayMs = 60 * kBackupMinuteMs;
constexpr int64_t kStoreSurveyMs = 600'000;
constexpr size_t kMaxDamageTextBytes = 500;

// The first point of the series whose id is above `after`.
absl::StatusOr<std::optional<pb::RecoveryPoint>> NextPointOfSeries(metadata::RecordStore& records,
                                                                   const BackupSeries& series,
                                                                   const std::string& after) {
  const std::string index = series.FileSystemKey(backup_keys::kPointsByFileSystem) + "/";
  for (std::string cursor = after.empty() ? "" : index + after;;) {
    OPENEFS_ASSIGN_OR_RETURN(const auto page, records.List(index, cursor, 1));
    if (page.records.empty()) return std::nullopt;
    cursor = page.records.front().key;
    const auto point = ReadTyped<pb::RecoveryPoint>(records, page.records.front().value);
    if (!point.ok() && !absl::IsNotFound(point.status())) return point.status();
    if (point.ok() && point->store() == series.store) return *point;
  }
}

absl::Status VerifyPartOfPoint(metadata::RecordStore& records, const Repository& repository,
                               const pb::RecoveryPoint& point, uint64_t now_ms,
                               pb::BackupVerification& pass) {
  Draft draft(records, /*again=*/false);
  const uint32_t days = FindVerifyDays(draft);
  OPENEFS_RETURN_IF_ERROR(draft.status());
  const uint32_t shares = days == 0 ? UINT32_MAX : days;  // so many that each is empty
  // Only the share that showed a damage can show that it has been repaired.
  const uint32_t share = point.damage().empty() ? pass.share() : point.verified_share();
  const VerifyTask task{{point.source().id(), point.id()},
                        share % shares,
                        shares,
                        share == pass.share() ? pass.intact_point() : ""};
  if (pass.current_point() != point.id()) pass.clear_checkpoint();
  auto checkpoint = RunVerifyStep(repository, task, pass.checkpoint());
  if (absl::IsNotFound(checkpoint.status())) {
    checkpoint.emplace().set_done(true);
    checkpoint->set_damage("its manifest is not in the store");
  }
  OPENEFS_ASSIGN_OR_RETURN(*pass.mutable_checkpoint(), checkpoint);
  pass.set_current_point(point.id());
  if (!checkpoint->done()) return absl::OkStatus();
  pass.set_after(point.id());
  pass.clear_checkpoint();
  if (checkpoint->damage().empty() && share == pass.share()) pass.set_intact_point(point.id());
  return UpdateRecoveryPoint(records, point, [&](pb::RecoveryPoint& current) {
    current.set_verified_ms(now_ms);
    current.set_verified_share(share);
    current.set_damage(ToValidUtf8(checkpoint->damage().substr(0, kMaxDamageTextBytes)));
  });
}

// Passes over a very large series leave the store alone for half of the time.
pb::BackupVerification NextVerifyPass(const pb::BackupVerification& pass, uint64_t now_ms) {
  const uint64_t rest_ms = std::min(now_ms - pass.start_ms(), kBackupDayMs);
  pb::BackupVerification next;
  next.set_share(pass.share() + 1);
  next.set_start_ms(std::max(pass.start_ms() + kBackupDayMs, now_ms + rest_ms));
  return next;
}

class VerifyBackupsJob final : public QueuedJob {
 public:
  explicit VerifyBackupsJob(RootKeyPtr root_key)
      : QueuedJob({.max_running_per_lane = 2, .backoff = {5'000, kStoreSurveyMs}}),
        root_key_(std::move(root_key)) {}

  const char* name() const override { return "verify_backups"; }
  int64_t interval_ms() const override { return ScaledWaitMs(10'000); }

 private:
  absl::Status Discover(JobContext& context) override {
    metadata::RecordStore records(&context.metadata, context.signal);
    OPENEFS_RETURN_IF_ERROR(FollowRecords(
        records, kBackupStores, &stores_revision_, [] {},
        [this](const auto& record) { NoteStore(record); }));
    OPENEFS_RETURN_IF_ERROR(FollowRecords(
        records, backup_keys::kVerifications, &passes_revision_, [] {},
        [this](const auto& record) { NotePass(record); }));
    return FollowRecords(
        records, backup_keys::kPoints, &points_revision_, [] {},
        [this](const auto& record) { NotePoint(record); });
  }

  void NoteStore(const metadata::Record& record) {
    Remove(record.key);
    pb::BackupStore store;
    if (record.revision == 0 || !store.ParseFromString(record.value) || store.read_only()) return;
    Add(
        record.key, [this, id = store.id()](JobContext& own) { return Survey(own, id); },
        record.key);
  }

  void NotePoint(const metadata::Record& record) {
    pb::RecoveryPoint point;
    if (record.revision == 0 || !point.ParseFromString(record.value) || point.attached()) return;
    AddSeries(BackupSeries::Of(point));
  }

  void NotePass(const metadata::Record& record) {
    const std::vector<std::string> names = absl::StrSplit(record.key, '/');
    if (record.revision != 0 && names.size() == 4) AddSeries({names[1], names[2], names[3]});
  }

  void AddSeries(const BackupSeries& series) {
    Add(
        series.Key(""), [this, series](JobContext& own) { return Verify(own, series); },
        series.store);
  }

  absl::StatusOr<Requeue> Survey(JobContext& context, const std::string& store) const {
    metadata::RecordStore records(&context.metadata, context.signal);
    const auto repository = OpenBackupStore(records, store, root_key_.get(), context.signal);
    // A previous store may be gone for good. StoreProber reports on the current one.
    if (!repository.ok()) return Requeue::After(kBackupMinuteMs);
    OPENEFS_RETURN_IF_ERROR(SurveyBackupStore(records, *repository, store));
    return Requeue::After(kStoreSurveyMs);
  }

  absl::StatusOr<Requeue> Verify(JobContext& context, const BackupSeries& series) const {
    metadata::RecordStore records(&context.metadata, context.signal);
    OPENEFS_ASSIGN_OR_RETURN(const uint64_t now_ms,
                             ClusterTimeMs(context.metadata, context.signal));
    const std::string key = series.Key(backup_keys::kVerifications);
    Draft draft(records, /*again=*/false);
    auto pass = draft.Find<pb::BackupVerification>(key).value_or(pb::BackupVerification());
    OPENEFS_RETURN_IF_ERROR(draft.status());
    if (pass.start_ms() > now_ms)
      return Requeue::After(static_cast<int64_t>(pass.start_ms() - now_ms));
    OPENEFS_ASSIGN_OR_RETURN(const auto point, NextPointOfSeries(records, series, pass.after()));
    if (!point && pass.after().empty()) {
      draft.Remove(key);
      OPENEFS_RETURN_IF_ERROR(draft.Commit().status());
      return Requeue::Never();
    }
    if (!point) {
      pass = NextVerifyPass(pass, now_ms);
    } else if (pass.start_ms() == 0) {
      pass.set_start_ms(std::min(point->completed_ms(), now_ms) + kFirstVerifyDelayMs);
    } else {
      OPENEFS_ASSIGN_OR_RETURN(
          const Repository repository,
          OpenBackupStore(records, series.store, root_key_.get(), context.signal));
      OPENEFS_RETURN_IF_ERROR(VerifyPartOfPoint(records, repository, *point, now_ms, pass));
      context.items.Add();
    }
    draft.Put(key, pass);
    OPENEFS_RETURN_IF_ERROR(draft.Commit().status());
    return Requeue::Now();
  }

  const RootKeyPtr root_key_;
  uint64_t stores_revision_ = UINT64_MAX;
  uint64_t passes_revision_ = UINT64_MAX;
  uint64_t points_revision_ = UINT64_MAX;
};

}  // namespace

std::unique_ptr<Job> MakeVerifyBackupsJob(RootKeyPtr root_key) {
  return std::make_unique<VerifyBackupsJob>(std::move(root_key));
}

}  // namespace openefs::control
