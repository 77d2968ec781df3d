// Compares what data nodes hold with what the metadata refers to, both ways, placement group by
// placement group. Both sides list blobs in the order of their ids, so it is a merge of streams and
// holds a page of each.
//
// The metadata is listed first: a blob in use at that time had its fragments on their nodes before,
// so what a node then does not list is missing. Of a node that is down or does not answer nothing
// is said.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "absl/status/statusor.h"
#include "control/cluster/nodes/data_nodes.h"
#include "control/core/scheduler/job.h"

namespace openefs::control {

// What was found out about the blobs of one stretch of ids.
struct Stretch {
  struct Lacking {
    GroupId group = 0;  // whose files use it
    BlobId id;
    uint32_t missing_mask = 0;  // fragments that are not on their nodes, or damaged there
  };
  uint16_t placement_group = 0;
  uint64_t blobs = 0;      // in use
  uint64_t fragments = 0;  // listed by nodes
  std::vector<Lacking> lacking;
  FragmentsByNode unknown;  // of blobs that no group of the metadata has a record of
  // Of blobs in use, on nodes that have no place for them: what was left behind when a place moved.
  // It may go from nodes that have adopted no place of the group since this membership.
  FragmentsByNode strays;
  uint64_t membership = 0;
  // The same of which the place's own node does not have the fragment, or not whole: it may be the
  // last copy, of a node that was given up and came back. To be copied to `home`.
  struct Astray {
    FragmentId id;
    uint32_t length = 0;
    NodeId at = 0;
    NodeId home = 0;
  };
  std::vector<Astray> astray;
  // Nodes that hold a part of these blobs and did not say which, with the number of blobs.
  std::map<NodeId, uint64_t> unheard;
};

// Has the metadata queue what was found missing. Doing so twice does no harm.
absl::Status QueueRepairs(JobContext& context, const std::vector<Stretch::Lacking>& blobs);

// Keeps the blobs that are still in use, and sets their groups.
absl::Status DropUnused(JobContext& context, std::vector<Stretch::Lacking>* lacking);

// The part of `unknown` that nothing refers to and nothing ever will. A blob that some group knows,
// or that may still be committed, is none. An error of any group is an error of all.
absl::StatusOr<FragmentsByNode> FindGarbage(JobContext& context, const FragmentsByNode& unknown);

// What the metadata has of a placement group behind `after`, in the order of ids: a page of each of
// its groups, up to `end`, where the first full page ends.
struct PlacedBlobs {
  struct Blob {
    BlobId id;
    uint32_t length = 0;  // 0: nothing refers to it any more
    GroupId group = 0;
  };
  std::vector<Blob> blobs;
  BlobId end;

  // Enough of a node's fragments to reach `end`, as a rule. More would be of later groups.
  size_t FragmentPageLimit() const;
};
absl::StatusOr<PlacedBlobs> ListPlaced(JobContext& context, uint16_t placement_group, BlobId after);

constexpr BlobId LastBlobOf(uint16_t placement_group) {
  return {BlobId::Make(placement_group, ~uint64_t{0}, 0).high, ~uint64_t{0}};
}

constexpr BlobId BlobBefore(const BlobId& id) {
  return id.low == 0 ? BlobId{id.high - 1, ~uint64_t{0}} : BlobId{id.high, id.low - 1};
}

// One thread.
class Comparison {
 public:
  // The next stretch. Nothing: everything was compared, and the next call begins anew. An error:
  // not all groups of the metadata answered, and the next call tries the same stretch.
  absl::StatusOr<std::optional<Stretch>> Next(JobContext& context);

  // For single placement groups in any order: Seek, then NextIn until HasFinished.
  void Seek(uint16_t group);
  absl::StatusOr<Stretch> NextIn(JobContext& context, uint16_t group);
  bool HasFinished(uint16_t group) const { return after_ >= LastBlobOf(group); }
  // The following group in which `node`, or else any node, has a slot or a fragment.
  std::optional<uint16_t> NextGroup(const pb::ClusterMap& map, NodeId node = 0) const;
  // Whether `node` has said where its following fragments are.
  bool KnowsNextOf(NodeId node) const {
    return next_of_.contains(node) && next_of_.at(node) > after_;
  }

  // How far it is, of the placement groups.
  int Percent(const pb::ClusterMap& map) const;

  DataNodes& nodes() { return nodes_; }

 private:
  using Pages = std::map<NodeId, DataNodes::Page>;

  // With the size of each node's page.
  std::map<NodeId, size_t> WhomToAsk(const pb::ClusterMap& map, uint16_t group,
                                     const PlacedBlobs& placed) const;
  static Stretch Compare(const pb::PlacementGroup* group, const PlacedBlobs& placed,
                         const Pages& pages, BlobId end);
  void RememberNext(const Pages& pages, BlobId end);

  DataNodes nodes_;
  BlobId after_;                      // all up to here are done
  std::map<NodeId, BlobId> next_of_;  // a node has nothing between after_ and this
  bool wants_full_pages_ = false;     // a node's page ended the last stretch
};

}  // namespace openefs::control
