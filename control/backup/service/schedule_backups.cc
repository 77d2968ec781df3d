// Starts the backups of rules that are due. A job's id follows from its rule, time and file system,
// so a repeated round starts nothing twice. Runs that were missed during an outage become one.
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/return_if_error.h"
#include "control/backup/service/automatic_schedule.h"
#include "control/backup/service/job_records.h"
#include "control/backup/service/jobs.h"
#include "control/backup/service/plans.h"
#include "control/backup/service/record_keys.h"
#include "control/core/records/typed_records.h"
#include "control/core/resources/network.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

class DueBackupRule {
 public:
  DueBackupRule(metadata::RecordStore& records, const pb::BackupPlan& plan,
                const pb::BackupRule& rule, uint64_t now_ms)
      : records_(records), plan_(plan), rule_(rule), now_ms_(now_ms) {}

  absl::Status Run() {
    if (IsCoveredByOtherRule(plan_, rule_)) return Reschedule();
    const auto network = ReadNetwork(records_);
    if (!network.ok()) return network.status();
    OPENEFS_RETURN_IF_ERROR(ReadSelections());
    OPENEFS_RETURN_IF_ERROR(
        ForEachParsedRecord<pb::EfsFileSystem>(records_, efs_keys::FileSystems(plan_.account()),
                                               [&](const pb::EfsFileSystem& file_system) {
                                                 return Consider(network->region, file_system);
                                               }));
    return Reschedule();
  }

 private:
  absl::Status ReadSelections() {
    return ForEachParsedRecord<pb::BackupSelection>(
        records_, backup_keys::Key(backup_keys::kSelections, plan_.account(), plan_.id(), ""),
        [&](const pb::BackupSelection& selection) {
          selections_.push_back(selection);
          return absl::OkStatus();
        });
  }

  absl::Status Consider(const std::string& region, const pb::EfsFileSystem& file_system) {
    if (file_system.state() != pb::EFS_AVAILABLE) return absl::OkStatus();
    if (plan_.id() == kAutomaticBackupPlan && file_system.automatic_backups())
      return Start(file_system.id(), "");
    for (const pb::BackupSelection& selection : selections_) {
      if (SelectsFileSystem(selection, region, file_system))
        return Start(file_system.id(), selection.role());
    }
    return absl::OkStatus();
  }

  absl::Status Start(const std::string& file_system, const std::string& role) {
    pb::BackupJob job;
    job.set_id(
        MakeBackupJobId(rule_.next_run_ms(), absl::StrCat(plan_.id(), rule_.id(), file_system)));
    job.set_account(plan_.account());
    job.set_file_system(file_system);
    job.set_role(role);
    job.set_created_ms(now_ms_);
    *job.mutable_backup()->mutable_options() = rule_.options();
    pb::BackupCreator& creator = *job.mutable_backup()->mutable_creator();
    creator.set_plan(plan_.id());
    creator.set_plan_version(plan_.version());
    creator.set_rule(rule_.id());
    return Decide(records_, [&](Draft& draft) {
      if (draft.Find<pb::BackupJob>(BackupJobKey(job))) return false;
      if (!EnqueueBackupJob(draft, job)) RecordAsSkipped(draft, job);
      return true;
    });
  }

  void RecordAsSkipped(Draft& draft, pb::BackupJob job) const {
    job.set_state(pb::BackupJob::EXPIRED);
    job.set_ended_ms(now_ms_);
    job.set_message("Too many earlier backups of the file system are waiting.");
    StoreBackupJob(draft, job);
    draft.PutText(backup_keys::Key(backup_keys::kFailures, job.account(), job.file_system()),
                  BackupJobKey(job));
  }

  absl::Status Reschedule() {
    pb::BackupRule next = rule_;
    OPENEFS_RETURN_IF_ERROR(ScheduleBackupRule(now_ms_, next));
    const std::string key = backup_keys::Key(backup_keys::kPlans, plan_.account(), plan_.id());
    return Decide(records_, [&](Draft& draft) {
      auto plan = draft.Find<pb::BackupPlan>(key);
      if (!plan || plan->version() != plan_.version()) return false;
      for (pb::BackupRule& rule : *plan->mutable_rules()) {
        if (rule.id() == rule_.id() && rule.next_run_ms() == rule_.next_run_ms()) rule = next;
      }
      plan->set_last_run_ms(now_ms_);
      draft.Put(key, *plan);
      return true;
    });
  }

  metadata::RecordStore& records_;
  const pb::BackupPlan& plan_;
  const pb::BackupRule& rule_;
  const uint64_t now_ms_;
  std::vector<pb::BackupSelection> selections_;
};

class ScheduleBackupsJob final : public Job {
 public:
  const char* name() const override { return "schedule_backups"; }
  int64_t interval_ms() const override { return 30'000; }

  absl::StatusOr<RoundEnd> RunRound(JobContext& context) override {
    const auto now_ms = TakeNewestState(context);
    if (!now_ms.ok()) return now_ms.status();
    metadata::RecordStore records(&context.metadata, context.signal);
    absl::Status failure;  // one rule's failure holds up no other
    const absl::Status listed = ForEachParsedRecord<pb::BackupPlan>(
        records, backup_keys::kPlans, [&](const pb::BackupPlan& plan) {
          for (const pb::BackupRule& rule : plan.rules()) {
            if (rule.next_run_ms() == 0 || rule.next_run_ms() > *now_ms) continue;
            failure.Update(DueBackupRule(records, plan, rule, *now_ms).Run());
            context.items.Add();
          }
          return absl::OkStatus();
        });
    OPENEFS_RETURN_IF_ERROR(listed);
    OPENEFS_RETURN_IF_ERROR(failure);
    return RoundEnd::kDone;
  }
};

}  // namespace

std::unique_ptr<Job> MakeScheduleBackupsJob() { return std::make_unique<ScheduleBackupsJob>(); }

}  // namespace openefs::control
