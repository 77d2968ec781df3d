// Collection: frees the fragments of blobs that nothing refers to any more, then has the metadata
// forget the blobs. A crash in between leaves them in the queue, and deleting again is harmless.
//
// Nodes that are up free their space at once. A blob stays queued for the nodes that are down only
// if reconciliation (compare.cc) could not simply delete their fragments when they return.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/limits.h"
#include "common/log.h"
#include "control/nodes/data_nodes.h"
#include "control/placement/fragment_places.h"
#include "control/repair/jobs.h"
#include "control/scheduler/group_turns.h"
#include "control/scheduler/job.h"
#include "datastore/codes/code_table.h"

namespace openefs::control {
namespace {

constexpr int64_t kIntervalMs = 1'000;
// A round deletes no more of one group: some thousand fragments, one batch for each data node.
constexpr uint32_t kMaxBlobs = 1'024;
// Blobs that wait for nodes are listed again this often, or when another set of nodes is down.
constexpr int64_t kRevisitWaitingMs = 10 * 60'000;

std::set<NodeId> NodesMarkedDown(const pb::ClusterMap& map) {
  std::set<NodeId> down;
  for (const pb::DataNode& node : map.data_nodes()) {
    if (node.status() == pb::NODE_DOWN) down.insert(node.node_id());
  }
  return down;
}

// Reconciliation takes a young blob for a write in flight, which keeps its space for hours. It
// takes a readable one for the data of lost metadata (deletion_guard.h).
bool WaitsForDownNodes(BlobId id, const pb::PlacementGroup& group, const std::set<NodeId>& down,
                       uint64_t now_ms) {
  const auto left =
      std::ranges::count_if(group.node_ids(), [&down](NodeId node) { return down.contains(node); });
  if (left == 0) return false;
  const datastore::CodeSpec* const code = datastore::FindCode(group.code());
  return now_ms <= id.created_ms() + kBlobOrphanMs || code == nullptr || left >= code->k;
}

class CollectJob final : public Job {
 public:
  const char* name() const override { return "collect"; }
  int64_t interval_ms() const override { return kIntervalMs; }
  absl::StatusOr<RoundEnd> RunRound(JobContext& context) override;

 private:
  // A position in one group's queue.
  struct Cursor {
    std::string after;
    bool in_pass = false;
    bool passed_failed = false;   // it is behind blobs that a node that is up has not deleted
    bool passed_waiting = false;  // it is behind blobs that wait for `down`
    std::set<NodeId> down;
    int64_t revisit_ms = 0;  // monotonic
  };
  struct Collected {
    int forgotten = 0;
    int waiting = 0;
    int failed = 0;
  };

  absl::StatusOr<RoundEnd> CollectGroup(JobContext& context, GroupId group);
  absl::StatusOr<Collected> CollectBlobs(JobContext& context, GroupId group,
                                         const pb::CollectableResult& blobs);

  DataNodes nodes_;
  GroupTurns turns_;
  std::map<GroupId, Cursor> cursors_;
};

absl::StatusOr<RoundEnd> CollectJob::RunRound(JobContext& context) {
  return turns_.Run(context, [&](GroupId group) { return CollectGroup(context, group); });
}

absl::StatusOr<RoundEnd> CollectJob::CollectGroup(JobContext& context, GroupId group) {
  Cursor& cursor = cursors_[group];
  const bool begins_pass = !cursor.in_pass;
  const std::set<NodeId> down = NodesMarkedDown(context.cluster->map());
  const int64_t now_ms = context.clock.MonotonicMs();
  const bool skips_waiting = cursor.passed_waiting && !cursor.passed_failed &&
                             cursor.down == down && now_ms < cursor.revisit_ms;
  if (begins_pass && !skips_waiting) {
    cursor = {.down = down, .revisit_ms = now_ms + kRevisitWaitingMs};
  }
  pb::Operation list;
  list.mutable_list_collectable()->set_limit(kMaxBlobs);
  list.mutable_list_collectable()->set_after(cursor.after);
  const auto listed = Execute(context.signal, context.metadata, group, std::move(list));
  if (!listed.ok()) return listed.status();
  const auto& blobs = listed->collectable().blobs();
  const absl::StatusOr<Collected> collected = CollectBlobs(context, group, listed->collectable());
  if (!collected.ok()) return collected.status();
  // What could not be deleted stays in the queue, and has its next turn when the end was reached.
  cursor.passed_failed |= collected->failed > 0;
  cursor.passed_waiting |= collected->waiting > 0;
  if (!blobs.empty()) cursor.after = blobs.rbegin()->key();
  cursor.in_pass = static_cast<uint32_t>(blobs.size()) == kMaxBlobs;
  if (cursor.in_pass) return RoundEnd::kMore;
  if (!blobs.empty() && collected->failed == blobs.size()) {
    return absl::UnavailableError("deletion failed on data nodes that are up");
  }
  return blobs.empty() && begins_pass ? RoundEnd::kIdle : RoundEnd::kDone;
}

absl::StatusOr<CollectJob::Collected> CollectJob::CollectBlobs(JobContext& context, GroupId group,
                                                               const pb::CollectableResult& blobs) {
  const pb::ClusterMap& map = context.cluster->map();
  FragmentsByNode fragments;
  std::map<uint16_t, std::set<NodeId>> nodes_of;  // by placement group: those that are up
  for (const pb::CollectableResult::Blob& blob : blobs.blobs()) {
    const BlobId id = FromProto(blob.id());
    const pb::PlacementGroup* placement = FindPlacementGroup(map, id.placement_group());
    if (placement == nullptr) continue;
    for (const FragmentPlace& place : PlacesOf(*placement)) {
      if (!IsUp(map, place.node)) continue;
      fragments[place.node].push_back({id, place.fragment});
      nodes_of[id.placement_group()].insert(place.node);
    }
  }
  const std::set<NodeId> forgotten = nodes_.Delete(context, fragments);
  const std::set<NodeId> down = NodesMarkedDown(map);
  const auto now_ms = static_cast<uint64_t>(context.clock.WallMs());
  Collected collected;
  pb::Operation finish;
  for (const pb::CollectableResult::Blob& blob : blobs.blobs()) {
    const BlobId id = FromProto(blob.id());
    const auto nodes = nodes_of.find(id.placement_group());
    // Without any node that is up nothing was deleted yet.
    if (nodes == nodes_of.end() || !std::includes(forgotten.begin(), forgotten.end(),
                                                  nodes->second.begin(), nodes->second.end())) {
      ++collected.failed;
    } else if (WaitsForDownNodes(id, *FindPlacementGroup(map, nodes->first), down, now_ms)) {
      ++collected.waiting;
    } else {
      ++collected.forgotten;
      finish.mutable_finish_collect()->add_keys(blob.key());
    }
  }
  if (collected.forgotten == 0) return collected;
  const auto finished = Execute(context.signal, context.metadata, group, std::move(finish));
  if (!finished.ok()) return finished.status();
  context.items.Add(static_cast<uint64_t>(collected.forgotten));
  return collected;
}

}  // namespace

std::unique_ptr<Job> MakeCollectJob() { return std::make_unique<CollectJob>(); }

}  // namespace openefs::control
