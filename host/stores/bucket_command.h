// What the commands on the bucket for cold classes share.
#pragma once

#include <memory>

#include "absl/status/statusor.h"
#include "control/core/scheduler/job.h"
#include "control/file_systems/bucket/bucket.h"
#include "control/file_systems/bucket/bucket_admin.h"
#include "host/connection/cluster_connection.h"

namespace openefs {

// A command's connection, in the form that the control nodes' code takes.
class BucketCommand {
 public:
  static absl::StatusOr<std::unique_ptr<BucketCommand>> Connect(const ClusterLocation& location);

  control::JobContext& context() { return context_; }
  metadata::RecordStore& records() { return records_; }
  // As of Connect, or of the last control::TakeNewestState.
  const pb::ClusterMap& map() const { return context_.cluster->map(); }

  // FAILED_PRECONDITION: the cluster has none.
  absl::Status RequireBucket() const;
  // With the key of the control nodes. It needs the root key.
  absl::StatusOr<control::Bucket> OpenBucket();

 private:
  BucketCommand(ClusterLocation location, ClusterConnection cluster, pb::ClusterState state);

  const ClusterLocation location_;
  const ClusterConnection cluster_;
  const std::unique_ptr<datastore::BlobClient> blobs_;
  const control::ConnectDataNode connect_;
  metadata::RecordStore records_;
  metrics::Counter items_;
  control::JobContext context_;
};

}  // namespace openefs
