// Checks blob by blob that the cluster can do without the disks of some data nodes.
//
// Only sound fragments that a node lists during the scan count. So two absent disks cannot vouch
// for each other.
//
// A node that runs says which blobs it has. For one that is down, the scan covers the placement
// groups in which it has a slot. A node whose slots moved while it was down can hold the last
// fragments of a blob, so the scan also covers every group that is at risk (groups_at_risk.h).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "control/cluster/nodes/data_nodes.h"
#include "control/cluster/repair/comparison.h"
#include "control/core/scheduler/job.h"

namespace openefs::control {

struct DiskLoss {
  std::set<NodeId> nodes;
  // The nodes go on with the stores that they offer, which may be their original disks.
  bool keeps_offered_stores = false;
  bool gives_up_one_zone_data = false;
  // Set: the scan counts all unreadable blobs, and fails at its end if they are more. Otherwise it
  // waits at the first.
  std::optional<uint64_t> accepted_blobs = std::nullopt;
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
  // Counted so far, if the loss has `accepted_blobs`.
  uint64_t UnreadableBlobs() const;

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
    std::map<uint16_t, uint64_t> unreadable;
    absl::Status status;
  };

  void Restart(const pb::ClusterMap& map);
  absl::Status FenceLateWrites(JobContext& context);
  absl::Status CheckPages(JobContext& context);
  void RepeatGroupsOfAbsentStores(const pb::ClusterMap& map);
  absl::Status SelectGroups(JobContext& context);
  void AddGroup(uint16_t id);
  std::set<std::string> ZonesThatCount(const pb::ClusterMap& map) const;
  absl::Status Refusal(const pb::ClusterMap& map) const;

  // These run in the lanes.
  absl::Status Advance(JobContext context, Lane& lane, Range& range) const;
  void SkipBlobsNotStored(JobContext& context, Lane& lane, Range& range) const;
  const pb::PlacementGroup* NextGroup(const pb::ClusterMap& map, const Range& range) const;
  absl::Status CheckPage(JobContext& context, Lane& lane, const pb::PlacementGroup& group,
                         BlobId& after) const;
  void DropBlobsNotStored(JobContext& context, Lane& lane, BlobId after, PlacedBlobs& placed,
                          std::vector<Stretch::Lacking>& unreadable) const;
  std::map<NodeId, DataNodes::Page> ListSurvivors(JobContext context, Lane& lane,
                                                  const pb::PlacementGroup& group, BlobId after,
                                                  size_t limit) const;

  const DiskLoss loss_;
  Outages outages_;  // of the lost nodes, when their groups got new memberships
  bool is_fenced_ = true;
  std::vector<Lane> lanes_;  // empty before the first step
  std::vector<Range> ranges_;
  std::map<Store, std::set<uint16_t>> counted_;  // the groups in which its fragments counted
  std::set<uint16_t> selected_;  // the groups that have had a range, if a lost node is down
  std::map<uint16_t, uint64_t> unreadable_;  // blobs by placement group
};

// Whole scans, for commands. `client` must outlive it.
class LossScanRunner {
 public:
  LossScanRunner(metadata::MetadataClient& client, ConnectDataNode connect, DiskLoss loss);

  // Errors as LossScan::Step. A second call only confirms the result while that still holds.
  absl::Status Run();
  uint64_t UnreadableBlobs() const { return scan_.UnreadableBlobs(); }

 private:
  metadata::MetadataClient& client_;
  const ConnectDataNode connect_;
  LossScan scan_;
};

}  // namespace openefs::control
