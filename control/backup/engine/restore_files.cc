// A restore by path copies files into a new directory of a live file system. Only root may enter
// that directory until the last step gives it the owner and mode of the backup's root.
#include "common/return_if_error.h"
#include "control/backup/engine/cluster_sink.h"
#include "control/backup/engine/point_rows.h"
#include "control/backup/engine/step.h"

namespace openefs::control {
namespace {

class FilesRestore {
 public:
  FilesRestore(const BackupEngineContext& context, const RestoreTask& task,
               const pb::BackupManifest& manifest, pb::RestoreCheckpoint* checkpoint)
      : context_(context),
        task_(task),
        checkpoint_(*checkpoint),
        files_(context.repository, manifest) {}

  // Finds the totals, and a wrong path before anything is created.
  absl::Status Count() {
    FileSink discard;
    pb::BackupProgress counted;
    const absl::StatusOr<bool> done = Walk(
        discard, counted, [](const std::string&, const absl::Status&) { return absl::OkStatus(); });
    if (!done.ok()) return done.status();
    progress_.set_total_rows(progress_.total_rows() + counted.rows());
    progress_.set_total_bytes(progress_.total_bytes() + counted.bytes());
    return *done ? CreateDestination() : absl::OkStatus();
  }

  absl::Status Copy() {
    const absl::StatusOr<pb::FileRef> links =
        operations_.Lookup(position_.directory(), links_name_);
    if (!links.ok()) return links.status();
    ClusterSink sink(&operations_, position_.directory(), *links);
    if (position_.walk().has_file_offset()) sink.ExpectUnfinishedFile();
    const auto leave_out = [&](const std::string& path, const absl::Status& damage) {
      AddLostFile(path, *checkpoint_.mutable_lost_files());
      NoteDamage(damage, checkpoint_);
      return sink.DiscardFile();
    };
    const absl::StatusOr<bool> done = Walk(sink, progress_, leave_out);
    OPENEFS_RETURN_IF_ERROR(RecordDamageOfRestore(context_, task_, files_.packs()));
    if (!done.ok()) return done.status();
    if (*done) position_.set_phase(pb::RestorePosition::FINISH);
    return sink.Flush();
  }

  absl::Status Finish() {
    const absl::StatusOr<pb::FileRef> links =
        operations_.Lookup(position_.directory(), links_name_);
    if (links.ok()) return RemoveSomeLinks(*links);
    if (!absl::IsNotFound(links.status())) return links.status();
    const absl::StatusOr<BackedUpFile> root = files_.Root();
    if (!root.ok()) return root.status();
    checkpoint_.set_done(true);
    return operations_.SetAttributes(position_.directory(), *root);
  }

 private:
  using OnDamage = absl::FunctionRef<absl::Status(const std::string& path, const absl::Status&)>;

  // True: the walk has ended, and the next one starts over.
  absl::StatusOr<bool> Walk(FileSink& sink, pb::BackupProgress& progress, OnDamage on_damage) {
    FileWalker walker(&files_, &sink, &progress);
    OPENEFS_RETURN_IF_ERROR(walker.Start(task_.paths, position_.walk()));
    const StepBudget budget(context_, progress);
    do {
      const absl::Status status = walker.Advance();
      OPENEFS_RETURN_IF_ERROR(absl::IsDataLoss(status) ? on_damage(walker.path(), status) : status);
    } while (!walker.done() && !(walker.has_read_ahead() ? budget.IsFull() : budget.IsSpent()));
    *position_.mutable_walk() = walker.checkpoint();
    return walker.done();
  }

  // The directory may exist from an interrupted step. One that a user or another job made is
  // refused: this job writes as root, and would overwrite what is in it.
  absl::Status CreateDestination() {
    const absl::StatusOr<pb::FileRef> root = operations_.Root();
    if (!root.ok()) return root.status();
    pb::InodeRecord record;
    record.set_type(pb::DIRECTORY);
    const absl::StatusOr<pb::FileRef> directory =
        operations_.Create(*root, task_.directory, record);
    if (!directory.ok()) return directory.status();
    const absl::StatusOr<pb::Attributes> found = operations_.GetAttributes(*directory);
    if (!found.ok()) return found.status();
    absl::Status taken =
        absl::AlreadyExistsError("the destination already has /" + task_.directory);
    if (found->type() != pb::DIRECTORY || found->uid() != 0 || (found->mode() & 077) != 0)
      return taken;
    const auto names = operations_.ListNames(*directory);
    if (!names.ok()) return names.status();
    if (!names->empty() && *names != std::vector{links_name_}) return taken;
    *position_.mutable_directory() = *directory;
    position_.set_phase(pb::RestorePosition::COPY);
    return operations_.Create(*directory, links_name_, record).status();
  }

  absl::Status RemoveSomeLinks(const pb::FileRef& links) {
    const auto names = operations_.ListNames(links);
    if (!names.ok()) return names.status();
    if (names->empty()) return operations_.Remove(position_.directory(), links_name_);
    TaskGroup tasks(kRestoreConcurrency);
    for (const std::string& name : *names) {
      OPENEFS_RETURN_IF_ERROR(
          tasks.Run([this, &links, name] { return operations_.Remove(links, name); }));
    }
    return tasks.Wait();
  }

  const BackupEngineContext& context_;
  const RestoreTask& task_;
  pb::RestoreCheckpoint& checkpoint_;
  pb::RestorePosition& position_ = *checkpoint_.mutable_position();
  pb::BackupProgress& progress_ = *checkpoint_.mutable_progress();
  const std::string links_name_ = RestoreLinksName(task_.job);
  const FileOperations operations_{TransferContextOf(context_)};
  PointFiles files_;
};

}  // namespace

absl::Status RestoreFilesStep(const BackupEngineContext& context, const RestoreTask& task,
                              const pb::BackupManifest& manifest,
                              pb::RestoreCheckpoint& checkpoint) {
  FilesRestore restore(context, task, manifest, &checkpoint);
  const pb::RestorePosition::Phase phase = checkpoint.position().phase();
  if (phase == pb::RestorePosition::START) return restore.Count();
  return phase == pb::RestorePosition::COPY ? restore.Copy() : restore.Finish();
}

}  // namespace openefs::control
