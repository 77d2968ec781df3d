#include "control/file_systems/replication/services.h"

namespace openefs::control {

absl::StatusOr<TransferContext> ReplicationServices::WithDataOf(
    const pb::EfsFileSystem& file_system) const {
  const auto home = DataHomeOf(find_home, file_system);
  if (!home.ok()) return home.status();
  return TransferContext{metadata, blobs, signal, file_system.fs_id(), *home};
}

}  // namespace openefs::control
