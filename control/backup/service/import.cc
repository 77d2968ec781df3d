#include "control/backup/service/import.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "common/assign_or_return.h"
#include "common/log.h"
#include "common/volume_tags.h"
#include "control/backup/engine/stores.h"
#include "control/backup/engine/writer_fence.h"
#include "control/backup/service/job_records.h"
#include "control/backup/service/plans.h"
#include "control/backup/service/record_keys.h"
#include "control/backup/service/recovery_points.h"
#include "control/backup/service/series.h"
#include "control/core/records/typed_records.h"

namespace openefs::control {
namespace {

// Names from a manifest become parts of record keys.
bool IsImportableName(const std::string& name) {
  constexpr size_t kMaxBytes = 64;
  return !name.empty() && name.size() <= kMaxBytes && std::ranges::all_of(name, [](char c) {
    return absl::ascii_isalnum(c) || c == '-' || c == '_';
  });
}

// A manifest is written before its job completes, and deleted after its record. One that exists
// while the job still copies is from before a recovery, and must not wait for the job.
bool IsUnfinishedOrDiscarded(Draft& draft, const pb::RecoveryPoint& point) {
  const BackupSeries series = BackupSeries::Of(point);
  const auto queue = draft.Find<pb::BackupQueue>(series.FileSystemKey(backup_keys::kBackupQueues));
  if (queue && !queue->jobs().empty()) {
    const auto job = draft.Find<pb::BackupJob>(queue->jobs(0));
    if (job && job->state() == pb::BackupJob::RUNNING && job->backup().checkpoint().done() &&
        PointBeingWritten(*job) == point.id())
      return true;
  }
  return !draft.FindText(series.Key(backup_keys::kTombstones, point.id())).empty();
}

absl::Status AdoptRecoveryPoints(metadata::RecordStore& records, const Repository& repository,
                                 const std::string& store_id) {
  OPENEFS_ASSIGN_OR_RETURN(const auto stored, repository.ListPoints());
  // Deletion turns a record into a tombstone and then removes the manifest. Reading them in the
  // same order revives nothing.
  std::set<std::string> known;
  for (const char* kind : {backup_keys::kPointsByFileSystem, backup_keys::kTombstones}) {
    OPENEFS_RETURN_IF_ERROR(
        metadata::ForEachRecord(records, kind, [&](const metadata::Record& record) {
          known.insert(record.key.substr(record.key.rfind('/') + 1));
          return absl::OkStatus();
        }));
  }
  for (const PointName& point : stored) {
    if (known.contains(point.id)) continue;
    const auto manifest = repository.ReadManifest(point);
    const absl::Status status =
        manifest.ok() ? ImportRecoveryPoint(records, store_id, *manifest, /*attached=*/false)
                      : manifest.status();
    if (status.ok() || absl::IsNotFound(status)) continue;
    if (!absl::IsDataLoss(status)) return status;
    Log(LogLevel::kWarning, "control.backup.not_adopted",
        {{"point", point.id}, {"error", status.ToString()}});
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status ImportRecoveryPoint(metadata::RecordStore& records, const std::string& store_id,
                                 const pb::BackupManifest& manifest, bool attached) {
  const pb::EfsFileSystem& source = manifest.file_system();
  pb::RecoveryPoint point;
  if (!point.ParseFromString(manifest.catalog_record()) || !IsImportableName(manifest.id()) ||
      !IsImportableName(source.account()) || !IsImportableName(source.id()) ||
      (!IsImportableName(manifest.vault()) && manifest.vault() != kAutomaticBackupVault)) {
    return absl::DataLossError("the manifest of recovery point " + manifest.id() + " is malformed");
  }
  point.set_id(manifest.id());
  point.set_vault(manifest.vault());
  point.mutable_source()->set_account(source.account());
  point.mutable_source()->set_id(source.id());
  CopyVolumeClaim(source, *point.mutable_source());  // 0.2.0 left it out of the catalog record
  point.set_store(store_id);
  point.set_attached(attached);
  point.clear_lifecycle();
  point.clear_restores();
  return Decide(records, [&](Draft& draft) {
    if (FindRecoveryPoint(draft, source.account(), point.id())) return false;
    if (draft.FindText(kBackupStores + store_id).empty()) return false;  // detached meanwhile
    if (!attached && IsUnfinishedOrDiscarded(draft, point)) return false;
    StoreRecoveryPoint(draft, point);
    return true;
  });
}

absl::Status SurveyBackupStore(metadata::RecordStore& records, const Repository& repository,
                               const std::string& store_id) {
  const std::string key = backup_keys::kFencedStores + store_id;
  OPENEFS_ASSIGN_OR_RETURN(const metadata::Record before, records.Read(key));
  OPENEFS_ASSIGN_OR_RETURN(const auto fenced, FindOtherWriters(records, repository));
  if (fenced.empty() != before.value.empty()) {
    metadata::RecordChange change;
    fenced.empty() ? change.Remove(key) : change.Put(key, fenced.front());
    OPENEFS_RETURN_IF_ERROR(records.Change(change.If(before)).status());
  }
  return AdoptRecoveryPoints(records, repository, store_id);
}

absl::Status TakeOverBackupStore(metadata::RecordStore& records, const Repository& repository,
                                 const std::string& store_id) {
  OPENEFS_ASSIGN_OR_RETURN(const auto fenced, FindOtherWriters(records, repository));
  const auto cancel = [&](const metadata::Record& tombstone) {
    const std::vector<std::string> names = absl::StrSplit(tombstone.key, '/');
    if (names.size() != 5 || names[3] != store_id || !std::ranges::binary_search(fenced, names[2]))
      return absl::OkStatus();
    return records.Change(metadata::RecordChange().Remove(tombstone.key)).status();
  };
  OPENEFS_RETURN_IF_ERROR(metadata::ForEachRecord(records, backup_keys::kTombstones, cancel));
  OPENEFS_RETURN_IF_ERROR(AdoptRecoveryPoints(records, repository, store_id));
  OPENEFS_RETURN_IF_ERROR(TakeOverStore(records, repository));
  return records.Change(metadata::RecordChange().Remove(backup_keys::kFencedStores + store_id))
      .status();
}

absl::Status ForgetRecoveryPoints(metadata::RecordStore& records, const std::string& store_id) {
  return ForEachParsedRecord<pb::RecoveryPoint>(
      records, backup_keys::kPoints, [&](const pb::RecoveryPoint& listed) {
        if (listed.store() != store_id) return absl::OkStatus();
        return Decide(records, [&](Draft& draft) {
          const auto point = FindRecoveryPoint(draft, listed.source().account(), listed.id());
          if (point) ForgetRecoveryPoint(draft, *point);
          return point.has_value();
        });
      });
}

}  // namespace openefs::control
