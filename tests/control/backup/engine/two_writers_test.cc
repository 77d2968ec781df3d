// A clone of the cluster, or the cluster after it went back in time, uses the same store.
#include "control/backup/engine/writer_fence.h"
#include "tests/control/backup/engine/backup_scenario.h"

namespace openefs::control::repository_testing {
namespace {

struct ClonedScenario : BackupScenario {
  void CloneRecords() {
    const auto page = Must(records.List("backup-writer/", "", 10));
    for (const metadata::Record& record : page.records)
      Must(clone.Change(metadata::RecordChange().Put(record.key, record.value)));
  }

  bool IsSoleWriter(metadata::RecordStore& cluster) const {
    const bool is_sole = CheckSoleWriter(cluster, repository, kSourceId).ok();
    CHECK(Must(FindOtherWriters(cluster, repository)).empty() == is_sole);
    return is_sole;
  }

  absl::StatusOr<PrunePlan> PlanAs(metadata::RecordStore& cluster,
                                   const std::vector<pb::BackupCheckpoint>& suspended = {}) const {
    const auto read_activity = [&]() -> absl::StatusOr<BackupActivity> {
      OPENEFS_RETURN_IF_ERROR(CheckSoleWriter(cluster, repository, kSourceId));
      return BackupActivity();
    };
    return PlanPrune(repository, kSourceId, read_activity, suspended);
  }

  pb::BackupCheckpoint Step(const pb::BackupCheckpoint& from) {
    return Must(RunBackupStep(ContextFor(source), second, from));
  }

  SerializedGroups clone_groups;
  metadata::RecordStore clone{&clone_groups};
};

}  // namespace

TEST_CASE_METHOD(ClonedScenario, "two writers: neither deletes until one takes the store over") {
  pb::BackupCheckpoint checkpoint;
  if (GENERATE(false, true)) checkpoint = Step(checkpoint);
  CloneRecords();
  checkpoint = Step(checkpoint);
  CHECK(IsSoleWriter(records));
  CHECK(absl::IsFailedPrecondition(PlanAs(clone).status()));

  Must(AnnounceWriter(clone, repository, kSourceId));
  const std::string marker = checkpoint.marker();
  Must(BackUp("second", second, checkpoint));
  CHECK(checkpoint.marker() == marker);
  CHECK_FALSE(IsSoleWriter(records));
  CHECK_FALSE(IsSoleWriter(clone));

  Must(TakeOverStore(records, repository));
  Must(ForgetWriter(clone, repository, kSourceId));
  CHECK(IsSoleWriter(records));
  CHECK_FALSE(IsSoleWriter(clone));
  Must(ForgetWriter(records, repository, kSourceId));
  CHECK(Objects("writers/").empty());
}

TEST_CASE_METHOD(ClonedScenario, "two writers: failures do not make a writer fence itself") {
  for (int call = 1; call <= 3; ++call) {
    store->CrashAt(call, /*after_effect=*/true);
    CHECK_FALSE(AnnounceWriter(records, repository, kSourceId).ok());
    store->Recover();
    CHECK(IsSoleWriter(records));
  }
  store->full = true;
  for (int i = 0; i < 70; ++i) CHECK_FALSE(AnnounceWriter(records, repository, kSourceId).ok());
  CHECK(IsSoleWriter(records));
}

TEST_CASE_METHOD(ClonedScenario, "two writers: a manifest is adopted and never replaced") {
  pb::BackupCheckpoint checkpoint;
  Must(BackUp("first", second, checkpoint));
  CHECK(published->snapshot_uuid() == second.base_snapshot_uuid);
  CHECK(absl::IsAlreadyExists(PublishBackup(repository, checkpoint, *published)));
  CHECK(absl::IsAlreadyExists(repository.WriteManifest(*published)));
  Must(BackUp("second", second, checkpoint));
  CHECK(Must(Restore("first")) == first_tree);
  CHECK(Must(Restore("second")) == second_tree);
}

TEST_CASE_METHOD(ClonedScenario, "two writers: a checkpoint of another snapshot is not resumed") {
  pb::BackupCheckpoint checkpoint =
      Must(RunBackupStep(ContextFor(source), TaskFor(second.base_snapshot), {}));
  Must(BackUp("second", second, checkpoint));
  CHECK(Must(Restore("second")) == second_tree);
}

// The sweep comes last, so no listing can warn the backup.
TEST_CASE_METHOD(ClonedScenario, "two writers: a takeover at any store call breaks no backup") {
  int completed = 0;
  for (int call = 1;; ++call) {
    std::optional<absl::StatusOr<PrunePlan>> plan;
    store->calls = 0;
    store->before_call = [&](int now) {
      if (now != call) return;
      Must(TakeOverStore(clone, repository));
      plan = PlanAs(clone);
    };
    pb::BackupCheckpoint checkpoint;
    const absl::Status status = BackUp("second", second, checkpoint);
    store->before_call = [](int) {};
    if (!plan.has_value()) break;
    if (plan->ok()) Must(Sweep(repository, **plan));
    if (status.ok()) CHECK(Verify("second").damage() == "");
    completed += status.ok() ? 1 : 0;
    CHECK(call - completed <= 2);  // just before and after the manifest
    DeletePoint("second");
  }
  CHECK(completed > 20);
}

TEST_CASE_METHOD(ClonedScenario,
                 "two writers: a prune spares one checkpoint of a suspended backup") {
  second.base_point.clear();
  const pb::BackupCheckpoint older = Step({});
  pb::BackupCheckpoint suspended = Step(older);
  for (int i = 0; i < 2; ++i) Must(Sweep(repository, Must(PlanAs(records, {suspended}))));
  CHECK(Step(older).progress().rows() == older.progress().rows());
  CHECK(Step(suspended).progress().rows() > suspended.progress().rows());
  Must(BackUp("second", second, suspended));
  CHECK(suspended.damage_found() == 0);
  CHECK(Must(Restore("second")) == second_tree);
}

}  // namespace openefs::control::repository_testing
