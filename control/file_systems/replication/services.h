// What either side of a replication needs of its own cluster.
#pragma once

#include <functional>
#include <memory>

#include "control/file_systems/provisioning/transfer_room.h"
#include "control/file_systems/transfer/transfer_context.h"
#include "proto/efs.pb.h"

namespace openefs::control {

struct ReplicationServices {
  using FindHome = std::function<absl::StatusOr<metadata::DataHome>(FileSystemId)>;

  metadata::MetadataClient& metadata;
  datastore::BlobClient& blobs;
  FindHome find_home;
  const Clock& clock;
  std::shared_ptr<StopSignal> signal = std::make_shared<StopSignal>();
  // For the free space of a destination's data disks. A source needs none.
  std::shared_ptr<const pb::ClusterState> cluster = std::make_shared<pb::ClusterState>();
  SurveyDisks survey_disks = nullptr;

  // For calls that move file data. UNAVAILABLE: its key is not at hand.
  absl::StatusOr<TransferContext> WithDataOf(const pb::EfsFileSystem& file_system) const;
};

}  // namespace openefs::control
