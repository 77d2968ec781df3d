// `openefs backup set-store` and `attach`, which the Helm chart's agent runs too.
#pragma once

#include "absl/status/status.h"
#include "host/stores/store_options.h"
#include "host/connection/cluster_connection.h"

namespace openefs::cli {

absl::Status RunBackupSetStore(const ClusterLocation& location, const BackupStoreOptions& store);
absl::Status RunBackupAttach(const ClusterLocation& location, const BackupStoreOptions& store);

}  // namespace openefs::cli
