#include "host/stores/bucket_command.h"

#include <utility>

#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "host/connection/find_root_key.h"
#include "host/connection/remote_blobs.h"
#include "metadata/secrets/bucket_record.h"

namespace openefs {

absl::StatusOr<std::unique_ptr<BucketCommand>> BucketCommand::Connect(
    const ClusterLocation& location) {
  OPENEFS_ASSIGN_OR_RETURN(ClusterConnection cluster, ConnectToCluster(location));
  OPENEFS_ASSIGN_OR_RETURN(pb::ClusterState state, control::GetClusterState(*cluster.client));
  return std::unique_ptr<BucketCommand>(
      new BucketCommand(location, std::move(cluster), std::move(state)));
}

BucketCommand::BucketCommand(ClusterLocation location, ClusterConnection cluster,
                             pb::ClusterState state)
    : location_(std::move(location)),
      cluster_(std::move(cluster)),
      blobs_(MakeRemoteBlobClient(cluster_.security)),
      connect_(RemoteDataNodes(cluster_.security)),
      records_(cluster_.client.get()),
      context_{*cluster_.client,
               *blobs_,
               connect_,
               *SystemClock::Get(),
               std::make_shared<StopSignal>(),
               std::make_shared<const pb::ClusterState>(std::move(state)),
               items_} {}

absl::Status BucketCommand::RequireBucket() const {
  if (map().has_bucket()) return absl::OkStatus();
  return absl::FailedPreconditionError("this cluster has no bucket for cold data");
}

absl::StatusOr<control::Bucket> BucketCommand::OpenBucket() {
  OPENEFS_RETURN_IF_ERROR(RequireBucket());
  OPENEFS_ASSIGN_OR_RETURN(const RootKeyPtr root_key, FindRootKey(location_, records_));
  OPENEFS_ASSIGN_OR_RETURN(
      const pb::BucketAccess access,
      metadata::ReadBucketAccess(records_, root_key.get(), metadata::BucketRight::kWrite));
  return control::Bucket::Connect(access, cluster_.client.get(), {});
}

}  // namespace openefs
