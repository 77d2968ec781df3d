#include "host/roles/dev_backup_store.h"

#include <filesystem>

#include "absl/strings/escaping.h"
#include "common/return_if_error.h"
#include "control/backup/engine/store_admin.h"
#include "control/backup/service/default_backups.h"
#include "control/web/object_store/descriptor.h"
#include "host/connection/own_root_key.h"
#include "metadata/secrets/root_key_claim.h"

namespace openefs {

absl::Status SetDevBackupStore(metadata::RecordStore& records, const SealingKey& root_key,
                               const std::string& cluster_id, const std::string& data_dir) {
  std::error_code error;
  const std::string base = std::filesystem::canonical(data_dir, error).string();
  if (error) return control::SystemCallError(data_dir, error.value());
  const std::string suffix = ".backups/" + absl::BytesToHexString(cluster_id.substr(0, 8));
  const std::string path = base + suffix;

  OPENEFS_RETURN_IF_ERROR(control::Decide(records, [&](control::Draft& draft) {
    if (draft.FindText(control::kDevBackupStoreSuffix) == suffix) return false;
    draft.PutText(control::kDevBackupStoreSuffix, suffix);
    return true;
  }));
  const absl::StatusOr<metadata::Record> current = records.Read(control::kCurrentBackupStore);
  if (!current.ok()) return current.status();
  if (current->revision != 0) {
    const absl::StatusOr<pb::BackupStore> store = control::FindBackupStore(records, current->value);
    if (!store.ok()) return store.status();
    const std::string& url = store->location().url();
    if (!url.ends_with(suffix) || (url == path && std::filesystem::exists(path, error)))
      return absl::OkStatus();
  }
  // What lies beside a container's volume is deleted with the container.
  if (IsMountPoint(data_dir)) return absl::FailedPreconditionError(data_dir + " is a mount point");
  std::filesystem::create_directories(path, error);
  if (error) return control::SystemCallError(path, error.value());
  OPENEFS_RETURN_IF_ERROR(metadata::ClaimForRootKey(records, root_key));
  control::StoreAccess access;
  access.location.set_url(path);
  return control::SetBackupStore(records, &root_key, cluster_id, access, base + ".recovery-key")
      .status();
}

}  // namespace openefs
