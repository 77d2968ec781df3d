// Checks blob by blob that the cluster can do without the disks of some data nodes.
//
// Only sound fragments that a node lists during the scan count. So the result depends neither on
// the repair queue nor on reconciliation, and two absent disks cannot vouch for each other.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "control/nodes/data_nodes.h"
#include "control/scheduler/job.h"

namespace openefs::control {

// One thread.
class LossScan {
 public:
  enum class Scope {
    kSlots,  // the placement groups in which the nodes have slots
    // Also those in which they may have had one: a node whose slots moved while it was down can
    // hold the last fragments of a blob.
    kFormerSlots,
  };
  LossScan(std::set<NodeId> lost, Scope scope) : lost_(std::move(lost)), scope_(scope) {}

  // Checks one page of blobs. True: all blobs are readable without the disks.
  // After an error, the next call checks the same page.
  //   FAILED_PRECONDITION  Some blob is not.
  //   UNAVAILABLE          It is not known, because a node or a metadata group did not answer.
  absl::StatusOr<bool> Step(JobContext& context);

 private:
  const pb::PlacementGroup* NextGroup(const pb::ClusterMap& map) const;
  absl::Status CheckPage(JobContext& context, const pb::PlacementGroup& group);
  std::map<NodeId, DataNodes::Page> ListSurvivors(JobContext context,
                                                  const pb::PlacementGroup& group);

  const std::set<NodeId> lost_;
  const Scope scope_;
  DataNodes nodes_;
  BlobId after_;
  std::map<NodeId, std::string> counted_stores_;
};

// A whole scan, for commands. Errors as LossScan::Step.
absl::Status CheckBlobsWithout(metadata::MetadataClient& client, const ConnectDataNode& connect,
                               std::set<NodeId> lost, LossScan::Scope scope);

}  // namespace openefs::control
