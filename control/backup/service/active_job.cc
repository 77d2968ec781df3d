#include "control/backup/service/active_job.h"

#include <cstdint>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "common/log.h"
#include "common/return_if_error.h"
#include "common/text.h"
#include "control/backup/engine/stores.h"
#include "control/backup/service/job_records.h"
#include "control/core/records/typed_records.h"
#include "proto/efs_keys.h"

namespace openefs::control {

uint64_t ActiveBackupJob::NowMs() const {
  return now_ms_ + static_cast<uint64_t>(context_.clock.MonotonicMs() - began_ms_);
}

absl::Status ActiveBackupJob::Save(Change change) {
  pb::BackupJob next;
  const auto attempt = [&](Draft& draft) {
    const auto stored = draft.Find<pb::BackupJob>(BackupJobKey(record_));
    if (!stored || stored->version() != record_.version()) {
      return absl::AbortedError("another process has changed the job");
    }
    next = record_;
    OPENEFS_RETURN_IF_ERROR(change(draft, next));
    if (HasBackupJobEnded(next) && next.ended_ms() == 0) next.set_ended_ms(NowMs());
    StoreBackupJob(draft, next);
    return absl::OkStatus();
  };
  OPENEFS_RETURN_IF_ERROR(DecideOrFail(records_, attempt));
  record_ = std::move(next);
  record_.set_version(record_.version() + 1);
  return absl::OkStatus();
}

absl::Status ActiveBackupJob::SaveProgress(Change change) {
  return Save([&](Draft& draft, pb::BackupJob& job) {
    if (auto queue = draft.Find<pb::BackupQueue>(BackupQueueKey(job))) {
      queue->set_progress_ms(NowMs());
      draft.Put(BackupQueueKey(job), *queue);
    }
    if (job.state() == pb::BackupJob::PENDING) job.set_started_ms(now_ms_);
    job.set_state(pb::BackupJob::RUNNING);
    job.clear_message();
    return change(draft, job);
  });
}

absl::Status ActiveBackupJob::SaveOutcome(pb::BackupJob::State state, const std::string& message) {
  constexpr size_t kMaxMessageBytes = 1'000;
  const std::string text = ToValidUtf8(message.substr(0, kMaxMessageBytes));
  if (state == record_.state() && text == record_.message()) return absl::OkStatus();
  const auto note = [&](Draft&, pb::BackupJob& job) {
    job.set_state(state);
    job.set_message(text);
    return absl::OkStatus();
  };
  OPENEFS_RETURN_IF_ERROR(Save(note));
  Log(LogLevel::kWarning, "control.backup.job_error",
      {{"job", BackupJobKey(record_)},
       {"state", pb::BackupJob::State_Name(state)},
       {"error", text}});
  return absl::OkStatus();
}

absl::Status ActiveBackupJob::Dequeue(absl::FunctionRef<void(Draft&)> clean_up) {
  return Save([&](Draft& draft, const pb::BackupJob& job) {
    auto queue = draft.Find<pb::BackupQueue>(BackupQueueKey(job));
    if (!queue || queue->jobs().empty() || queue->jobs(0) != BackupJobKey(job)) {
      return absl::AbortedError("another process has dequeued the job");
    }
    queue->mutable_jobs()->DeleteSubrange(0, 1);
    queue->set_progress_ms(NowMs());
    if (queue->jobs().empty()) {
      draft.Remove(BackupQueueKey(job));
    } else {
      draft.Put(BackupQueueKey(job), *queue);
    }
    clean_up(draft);
    return absl::OkStatus();
  });
}

absl::StatusOr<pb::EfsFileSystem> ActiveBackupJob::FindFileSystem(Draft& draft) const {
  auto found =
      draft.Find<pb::EfsFileSystem>(efs_keys::FileSystem(record_.account(), record_.file_system()));
  OPENEFS_RETURN_IF_ERROR(draft.status());
  if (found && found->state() != pb::EFS_DELETING) return *std::move(found);
  return absl::NotFoundError(
      absl::StrCat("File system '", record_.file_system(), "' was deleted."));
}

absl::StatusOr<Repository> ActiveBackupJob::OpenStore() {
  return OpenBackupStore(records_, record_.store(), services_.root_key.get(), context_.signal);
}

absl::StatusOr<BackupEngineContext> ActiveBackupJob::EngineFor(const pb::EfsFileSystem& file_system,
                                                               const Repository& repository) {
  auto home = services_.find_home(file_system.fs_id());
  if (!home.ok()) return home.status();
  // The cache of keys takes a file system that it has not seen yet for an unencrypted Regional one.
  if ((home->key == nullptr) != file_system.data_keys().empty() ||
      home->zone != file_system.zone()) {
    return absl::UnavailableError("The file system's data key is not known yet.");
  }
  BackupEngineContext engine{context_, repository, file_system.fs_id(), *std::move(home)};
  if (services_.step_rows != 0) engine.step_rows = services_.step_rows;
  return engine;
}

}  // namespace openefs::control
