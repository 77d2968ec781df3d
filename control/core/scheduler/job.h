// A background job of the cluster. It has a lease of its own, so that of several control processes
// one at a time does it; and since a lease may lapse unseen, doing a round twice does no harm.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "common/blob_ids.h"
#include "common/clock.h"
#include "common/crypto/root_key.h"
#include "common/crypto/stream_cipher.h"
#include "common/ids.h"
#include "common/metrics/metrics.h"
#include "common/random.h"
#include "control/core/records/system_client.h"
#include "datastore/client/blob_client.h"
#include "datastore/client/data_node_client.h"
#include "metadata/client/cluster_watcher.h"
#include "metadata/client/metadata_client.h"
#include "metadata/secrets/data_keys.h"
#include "metadata/secrets/key_service.h"

namespace openefs::control {

using ConnectDataNode =
    std::function<std::shared_ptr<datastore::DataNodeClient>(const pb::DataNode&)>;

// This process is number `index` of the `count` that work on a job.
struct JobPartition {
  uint32_t index = 0;
  uint32_t count = 1;
  bool operator==(const JobPartition&) const = default;
};

// What a round works with.
struct JobContext {
  metadata::MetadataClient& metadata;
  datastore::BlobClient& blobs;
  const ConnectDataNode& connect;
  const Clock& clock;
  std::shared_ptr<StopSignal> signal;
  metadata::ClusterStatePtr cluster;  // as of the start of the round
  metrics::Counter& items;            // what the job got done, in its own units
  // For one answer of a data node. A busy disk answers sooner.
  int64_t data_node_patience_ms = 5'000;
  JobPartition partition = {};
  bool concurrent = false;  // work may outlast the round, on other threads
  // A round that waits for a slow link calls it now and then, unless it is null.
  std::function<void()> renew_lease = nullptr;
};

enum class RoundEnd {
  kIdle,  // there was nothing to do
  kDone,  // did what there was
  kMore,  // did as much as a round may; more waits
};

class Job {
 public:
  virtual ~Job() = default;
  virtual const char* name() const = 0;                               // also of its lease
  virtual int64_t interval_ms() const = 0;                            // between rounds
  virtual int64_t idle_interval_ms() const { return interval_ms(); }  // while there is nothing

  // False: the state shows that there is nothing to do, so nobody needs the lease.
  virtual bool HasWork(const pb::ClusterState&) const { return true; }
  // For a job that clients may be waiting for: another process takes over after so long.
  virtual int64_t longest_lease_ms() const { return INT64_MAX; }
  // Between two rounds while more work waits.
  virtual int64_t longest_pause_ms() const { return INT64_MAX; }

  // True: a round does only the work of `JobContext::partition`. Other processes then run the job
  // too, as long as that of the lease holder needs workers.
  virtual bool is_partitioned() const { return false; }
  virtual bool NeedsWorkers() const { return false; }

  // A bounded round. What failed is logged, and tried again in a later round; an error says that
  // the round got nowhere. The job's thread only.
  virtual absl::StatusOr<RoundEnd> RunRound(JobContext& context) = 0;
  // Waits for work that has outlasted its round. The signal has been stopped.
  virtual void Join() {}

  // While `condition` holds, this process lets its lease lapse, so that another takes the job.
  void YieldWhile(std::function<bool()> condition) { yields_ = std::move(condition); }
  bool Yields() const { return yields_ && yields_(); }

 private:
  std::function<bool()> yields_;
};

// Replaces `context.cluster` if the system group has a newer state, and returns that group's time.
absl::StatusOr<uint64_t> TakeNewestState(JobContext& context);

// Whether a data node that is up is nearly full.
bool NeedsSpace(const pb::ClusterState& cluster);

// The groups that hold names of files, and so refer to blobs, in ascending order.
std::vector<GroupId> NamespaceGroups(const pb::ClusterState& cluster);

}  // namespace openefs::control
