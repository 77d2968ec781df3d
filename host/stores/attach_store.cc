#include "host/stores/attach_store.h"

#include <string>

#include "absl/strings/str_format.h"
#include "common/return_if_error.h"
#include "control/backup/service/import.h"
#include "control/health/status/phrases.h"
#include "host/stores/store_cluster.h"
#include "host/stores/store_options.h"

namespace openefs {
namespace {

// A copy has the same id, but may have other points.
bool IsOwnStore(const pb::BackupStore& known, const pb::StoreLocation& location) {
  return !known.read_only() && known.location().url() == location.url() &&
         known.location().endpoint() == location.endpoint();
}

}  // namespace

absl::Status RunAttach(const AttachOptions& options, Remarks& remarks) {
  const absl::StatusOr<control::StoreAccess> access = PermanentStoreAccess(options.store);
  if (!access.ok()) return access.status();
  const auto store = control::UnlockStore(*access, options.store.recovery_key_file);
  if (!store.ok()) return store.status();
  const absl::StatusOr<StoreCluster> cluster = ConnectForStores(options.location);
  if (!cluster.ok()) return cluster.status();
  metadata::RecordStore records(cluster->connection.client.get());
  const auto known = control::FindBackupStore(records, store->config.id());
  if (!known.ok() && !absl::IsNotFound(known.status())) return known.status();
  const bool is_own = known.ok() && IsOwnStore(*known, access->location);
  if (!is_own)
    OPENEFS_RETURN_IF_ERROR(control::AttachBackupStore(records, cluster->root_key.get(), *store));
  uint64_t imported = 0;
  const absl::Status status =
      ForEachManifest(store->repository, "", remarks, [&](const pb::BackupManifest& manifest) {
        absl::Status result = control::ImportRecoveryPoint(records, store->config.id(), manifest,
                                                           /*attached=*/!is_own);
        if (result.ok()) ++imported;
        return result;
      });
  remarks.Say(absl::StrFormat("attached store %s %s, with %s", store->config.id(),
                              std::string(is_own ? "as this cluster's own" : "read-only"),
                              control::Counted(imported, "recovery point")));
  return status;
}

}  // namespace openefs
