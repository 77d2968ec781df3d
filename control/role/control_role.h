// The control role: the background jobs that keep promise P6 (no lost and no leaked bytes) and
// bring back missing fragments. Any number may run; leases share the jobs out among them.
#pragma once

#include <memory>
#include <string>

#include "common/clock.h"
#include "common/random.h"
#include "control/cluster/groups/jobs.h"
#include "control/cluster/keys/jobs.h"
#include "control/core/scheduler/job.h"
#include "control/core/scheduler/job_runner.h"
#include "datastore/client/blob_client.h"
#include "metadata/client/cluster_watcher.h"
#include "metadata/client/finalization_watch.h"
#include "metadata/client/metadata_client.h"
#include "metadata/secrets/data_keys.h"

namespace openefs::control {

class StoreProber;

class ControlRole {
 public:
  // Starts at once; waits by itself for a cluster that is not formatted or not reachable yet.
  // Keeps the cluster map of `blobs` fresh. `connect` gives the client of a node in the map. What
  // the pointers name must outlive the role. `root_key` and `outside_kms`: for encrypted file
  // systems. `role_authority`: as MakeSealAnewJob. Without `replicas` no groups are placed.
  // `stores` says when to leave the jobs that use backup stores to other control nodes.
  ControlRole(metadata::MetadataClient* metadata, datastore::BlobClient* blobs,
              ConnectDataNode connect, RootKeyPtr root_key, metadata::KeyServicePtr outside_kms,
              const Clock* clock, RandomSource* random, JobRunnerOptions options = {},
              std::string role_authority = "", ConnectReplicas replicas = nullptr,
              const StoreProber* stores = nullptr);
  ~ControlRole();  // stops

  // Ends within the time of a call's reply or sooner. Jobs go on where they were, here or
  // elsewhere.
  void Stop();

  const metadata::DataKeys* data_keys() const { return &data_keys_; }

 private:
  metadata::ClusterWatcher watcher_;
  metadata::DataKeys data_keys_;
  const std::unique_ptr<metadata::MetadataClient> jobs_client_;
  metadata::FinalizationWatch finalization_;
  JobRunner finalizer_;  // the only job that does not wait for finalization
  JobRunner runner_;
};

}  // namespace openefs::control
