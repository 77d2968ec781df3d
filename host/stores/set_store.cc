#include "host/stores/set_store.h"

#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "common/assign_or_return.h"
#include "common/helm_release.h"
#include "common/paths.h"
#include "common/return_if_error.h"
#include "common/text.h"
#include "control/backup/repository/recovery_key.h"
#include "control/backup/service/store_change.h"
#include "control/backup/service/store_prober.h"
#include "control/core/records/system_client.h"
#include "control/file_systems/bucket/bucket_records.h"
#include "control/health/status/phrases.h"
#include "host/stores/store_cluster.h"
#include "host/stores/store_directory.h"
#include "host/stores/store_options.h"

namespace openefs {
namespace {

// The image has no program that could copy the file out, and it would be lost with the pod's data.
absl::Status CheckKeyLeavesPod(const std::string& key_file) {
  std::error_code unknown;
  if (!FindHelmRelease() || std::filesystem::exists(key_file, unknown)) return absl::OkStatus();
  for (const char* own : {"/tmp", "/dev/shm", "/etc/openefs", "/var/lib/openefs", "/disks"}) {
    if (!LiesIn(key_file, own)) continue;
    return absl::FailedPreconditionError(
        "nobody could fetch a recovery key from this pod: set the chart's value backups.store "
        "instead (docs/users/kubernetes.md)");
  }
  return absl::OkStatus();
}

// Before the store's directory is made, and a node restarted for it.
absl::Status CheckKeyFile(const std::string& key_file) {
  std::error_code unknown;
  if (std::filesystem::exists(key_file, unknown))
    return control::ReadRecoveryKey(key_file).status();
  const std::string directory = std::filesystem::absolute(key_file, unknown).parent_path();
  if (::access(directory.c_str(), W_OK | X_OK) == 0) return absl::OkStatus();
  return absl::ErrnoToStatus(errno, "cannot create the recovery key " + key_file);
}

absl::Status CheckApartFromColdData(const StoreCluster& cluster, const pb::StoreLocation& store) {
  OPENEFS_ASSIGN_OR_RETURN(const auto state, control::GetClusterState(*cluster.connection.client));
  if (!state.map().has_bucket()) return absl::OkStatus();
  metadata::RecordStore records(cluster.connection.client.get());
  OPENEFS_ASSIGN_OR_RETURN(const auto report,
                           control::ReadBucketReport(records, state.map().bucket(), 0));
  return CheckApart(report.bucket.location(), store);
}

}  // namespace

absl::Status RunSetStore(const SetStoreOptions& options, Remarks& remarks) {
  OPENEFS_RETURN_IF_ERROR(CheckKeyLeavesPod(options.store.recovery_key_file));
  const absl::StatusOr<control::StoreAccess> access = PermanentStoreAccess(options.store);
  if (!access.ok()) return access.status();
  const std::string& url = access->location.url();
  const std::string& key_file = options.store.recovery_key_file;
  const bool is_directory = url.starts_with('/');
  if (is_directory && LiesIn(key_file, url))
    return absl::InvalidArgumentError("the recovery key must not be inside the store");
  if (!IsValidUtf8(url)) return absl::InvalidArgumentError("the store's path must be UTF-8");
  OPENEFS_RETURN_IF_ERROR(CheckKeyFile(key_file));
  const absl::StatusOr<StoreCluster> cluster = ConnectForStores(options.location);
  if (!cluster.ok()) return cluster.status();
  metadata::RecordStore records(cluster->connection.client.get());
  const auto check_points = [&] {
    return options.accept_lost_backups ? absl::OkStatus()
                                       : control::CheckKeepsRecoveryPoints(records, *access);
  };
  OPENEFS_RETURN_IF_ERROR(CheckApartFromColdData(*cluster, access->location));
  OPENEFS_RETURN_IF_ERROR(CheckServerAnswers(*access));
  OPENEFS_RETURN_IF_ERROR(check_points());
  OPENEFS_ASSIGN_OR_RETURN(const auto notices, control::CheckStoreRules(*access));
  if (is_directory)
    OPENEFS_RETURN_IF_ERROR(PrepareStoreDirectory(url, options.location.config, remarks));
  control::StoreTrialResult trial;
  const auto try_everywhere = [&](const pb::BackupStore& store) -> absl::Status {
    const auto tried = control::TryStoreOnControlNodes(*cluster->connection.client,
                                                       cluster->root_key.get(), store);
    if (tried.ok()) trial = *tried;
    if (tried.ok()) return check_points();  // a backup may have ended meanwhile
    if (!is_directory || !absl::IsFailedPrecondition(tried.status())) return tried.status();
    return absl::FailedPreconditionError(absl::StrCat(
        tried.status().message(),
        ". The user openefs must be able to write there. On another host, mount the directory, "
        "copy the recovery key and repeat this command, which lets its service write"));
  };
  const auto id = control::SetBackupStore(records, cluster->root_key.get(), cluster->id, *access,
                                          key_file, try_everywhere);
  if (!id.ok()) return id.status();
  remarks.Say(absl::StrFormat("new backups go to %s (store %s)", url, *id));
  remarks.Say(
      absl::StrFormat("It was tested from %s.", control::Counted(trial.passed, "control node")));
  for (const std::string& notice : notices) remarks.Note(notice);
  for (const std::string& node : trial.silent)
    remarks.Note("Control node " + node +
                 " did not answer; check `openefs cluster status` once it runs.");
  if (is_directory) remarks.Say("Every control node must be able to write to this same directory.");
  remarks.Say(absl::StrFormat(
      "Keep a copy of %s outside the cluster: disaster recovery is impossible without it.",
      key_file));
  if (is_directory) WarnOfSharedDisk(url, options.location.config, remarks);
  return absl::OkStatus();
}

}  // namespace openefs
