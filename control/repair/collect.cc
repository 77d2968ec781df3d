// Collection: frees the fragments of blobs that nothing refers to any more, then has the metadata
// forget the blobs. A crash in between leaves them in the queue, and deleting again is harmless.
//
// It does not wait for nodes that are down: what they have of a blob that is forgotten is found
// when they are back (compare.cc).
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/log.h"
#include "control/nodes/data_nodes.h"
#include "control/placement/fragment_places.h"
#include "control/repair/jobs.h"
#include "control/scheduler/group_turns.h"
#include "control/scheduler/job.h"

namespace openefs::control {
namespace {

constexpr int64_t kIntervalMs = 1'000;
// A round deletes no more of one group: some thousand fragments, one batch for each data node.
constexpr uint32_t kMaxBlobs = 1'024;

class CollectJob final : public Job {
 public:
  const char* name() const override { return "collect"; }
  int64_t interval_ms() const override { return kIntervalMs; }
  absl::StatusOr<RoundEnd> RunRound(JobContext& context) override;

 private:
  absl::StatusOr<RoundEnd> CollectGroup(JobContext& context, GroupId group);
  absl::StatusOr<int> CollectBlobs(JobContext& context, GroupId group,
                                   const pb::CollectableResult& blobs);

  DataNodes nodes_;
  GroupTurns turns_;
  // Where the next round goes on in the queue: behind blobs that cannot be deleted now.
  std::map<GroupId, std::string> after_;
};

absl::StatusOr<RoundEnd> CollectJob::RunRound(JobContext& context) {
  return turns_.Run(context, [&](GroupId group) { return CollectGroup(context, group); });
}

absl::StatusOr<RoundEnd> CollectJob::CollectGroup(JobContext& context, GroupId group) {
  pb::Operation list;
  std::string& after = after_[group];
  list.mutable_list_collectable()->set_limit(kMaxBlobs);
  list.mutable_list_collectable()->set_after(after);
  const auto listed = Execute(context.signal, context.metadata, group, std::move(list));
  if (!listed.ok()) return listed.status();
  const auto& blobs = listed->collectable().blobs();
  const absl::StatusOr<int> collected = CollectBlobs(context, group, listed->collectable());
  if (!collected.ok()) return collected.status();
  // What could not be deleted stays in the queue, and has its next turn when the end was reached.
  const bool full = static_cast<uint32_t>(blobs.size()) == kMaxBlobs;
  const bool began_at_start = after.empty();
  after = full ? blobs.rbegin()->key() : "";
  if (full) return RoundEnd::kMore;
  if (!blobs.empty() && *collected == 0) {
    return absl::UnavailableError("deletion failed on data nodes that are up");
  }
  return blobs.empty() && began_at_start ? RoundEnd::kIdle : RoundEnd::kDone;
}

// Returns how many of them are forgotten now.
absl::StatusOr<int> CollectJob::CollectBlobs(JobContext& context, GroupId group,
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
  pb::Operation finish;
  for (const pb::CollectableResult::Blob& blob : blobs.blobs()) {
    const auto nodes = nodes_of.find(FromProto(blob.id()).placement_group());
    // Without any node that is up nothing was deleted yet.
    if (nodes == nodes_of.end() || !std::includes(forgotten.begin(), forgotten.end(),
                                                  nodes->second.begin(), nodes->second.end())) {
      continue;
    }
    finish.mutable_finish_collect()->add_keys(blob.key());
  }
  const int count = finish.finish_collect().keys_size();
  if (count == 0) return 0;
  const auto finished = Execute(context.signal, context.metadata, group, std::move(finish));
  if (!finished.ok()) return finished.status();
  context.items.Add(static_cast<uint64_t>(count));
  return count;
}

}  // namespace

std::unique_ptr<Job> MakeCollectJob() { return std::make_unique<CollectJob>(); }

}  // namespace openefs::control
