#include "control/backup/import.h"

#include <algorithm>
#include <string>

#include "absl/strings/ascii.h"
#include "control/backup/plans.h"
#include "control/backup/record_keys.h"
#include "control/backup/recovery_points.h"
#include "control/records/typed_records.h"

namespace openefs::control {
namespace {

// Names from a manifest become parts of record keys.
bool IsImportableName(const std::string& name) {
  constexpr size_t kMaxBytes = 64;
  return !name.empty() && name.size() <= kMaxBytes && std::ranges::all_of(name, [](char c) {
    return absl::ascii_isalnum(c) || c == '-' || c == '_';
  });
}

// A manifest is written before its job completes, and deleted after its record.
bool IsUnfinishedOrDiscarded(Draft& draft, const pb::RecoveryPoint& point) {
  const std::string& account = point.source().account();
  const auto job =
      draft.Find<pb::BackupJob>(backup_keys::Key(backup_keys::kBackupJobs, account, point.id()));
  const std::string tombstone = backup_keys::Key(backup_keys::kTombstones, account,
                                                 point.source().id(), point.store(), point.id());
  return (job && job->state() != pb::BackupJob::COMPLETED) || !draft.FindText(tombstone).empty();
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
  point.set_store(store_id);
  point.set_attached(attached);
  point.clear_lifecycle();
  point.clear_restores();
  return Decide(records, [&](Draft& draft) {
    if (FindRecoveryPoint(draft, source.account(), point.id())) return false;
    if (!attached && IsUnfinishedOrDiscarded(draft, point)) return false;
    StoreRecoveryPoint(draft, point);
    return true;
  });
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
