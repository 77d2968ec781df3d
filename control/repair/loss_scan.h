// Checks blob by blob that the cluster can do without the disks of some data nodes.
//
// Only sound fragments that a node lists during the scan count. So the result depends neither on
// the repair queue nor on reconciliation, and two absent disks cannot vouch for each other.
//
// All placement groups count in which a node can have had a slot: one whose slots moved while it
// was down can hold the last fragments of a blob.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "control/nodes/data_nodes.h"
#include "control/scheduler/job.h"

namespace openefs::control {

struct DiskLoss {
  std::set<NodeId> nodes;
  // The nodes go on with the stores that they offer, which may be their original disks.
  bool keeps_offered_stores = false;
  bool gives_up_one_zone_data = false;
};

// One thread.
class LossScan {
 public:
  explicit LossScan(DiskLoss loss) : loss_(std::move(loss)) {}

  // Checks one page of blobs, or a few in a large cluster. True: all blobs are readable without the
  // disks. Later calls say so again at once, unless a node that matters has come or gone. If that
  // is one of the lost nodes, the scan starts over; otherwise it repeats that node's placement
  // groups. After an error, the next call checks the same page.
  //   FAILED_PRECONDITION  Some blob is not.
  //   UNAVAILABLE          It is not known, because a node or a metadata group did not answer.
  absl::StatusOr<bool> Step(JobContext& context);

 private:
  using Outages = std::map<NodeId, uint64_t>;  // since when each node is down

  using Store = std::pair<NodeId, std::string>;
  // The blobs that remain to be checked of some consecutive placement groups.
  struct Range {
    BlobId after;
    BlobId last;
  };
  // What a thread works with during a step.
  struct Lane {
    DataNodes nodes;
    std::map<Store, uint16_t> counted;  // with the placement group
    absl::Status status;
  };

  void Restart(const pb::ClusterMap& map);
  absl::Status FenceLateWrites(JobContext& context);
  absl::Status CheckPages(JobContext& context);
  void RepeatGroupsOfAbsentStores(const pb::ClusterMap& map);

  // These run in the lanes.
  absl::Status Advance(JobContext context, Lane& lane, Range& range) const;
  void SkipBlobsNotStored(JobContext& context, Lane& lane, Range& range) const;
  const pb::PlacementGroup* NextGroup(const pb::ClusterMap& map, const Range& range) const;
  absl::Status CheckPage(JobContext& context, Lane& lane, const pb::PlacementGroup& group,
                         BlobId& after) const;
  std::map<NodeId, DataNodes::Page> ListSurvivors(JobContext context, Lane& lane,
                                                  const pb::PlacementGroup& group, BlobId after,
                                                  size_t limit) const;

  const DiskLoss loss_;
  Outages outages_;  // of the lost nodes, when their groups got new memberships
  bool is_fenced_ = true;
  std::vector<Lane> lanes_;  // empty before the first step
  std::vector<Range> ranges_;
  std::map<Store, std::set<uint16_t>> counted_;  // the groups in which its fragments counted
};

// Whole scans, for commands. `client` must outlive it.
class LossScanRunner {
 public:
  LossScanRunner(metadata::MetadataClient& client, ConnectDataNode connect, DiskLoss loss);

  // Errors as LossScan::Step. A second call only confirms the result while that still holds.
  absl::Status Run();

 private:
  metadata::MetadataClient& client_;
  const ConnectDataNode connect_;
  LossScan scan_;
};

}  // namespace openefs::control
