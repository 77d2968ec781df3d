#include "control/repair/loss_scan.h"

#include <algorithm>
#include <bit>
#include <memory>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/placement/fragment_places.h"
#include "control/repair/comparison.h"
#include "datastore/codes/code_table.h"

namespace openefs::control {
namespace {

// Calls fail until a new connection is up, and a dead node takes 3 s to be marked down.
constexpr int kLossScanRetries = 10;
constexpr int64_t kLossScanRetryMs = 1'000;

// The blobs up to `placed.end` of which `pages` have fewer than `needed` sound fragments.
std::vector<Stretch::Lacking> FindUnreadable(const PlacedBlobs& placed,
                                             const std::map<NodeId, DataNodes::Page>& pages,
                                             int needed) {
  std::map<BlobId, uint32_t> sound;
  for (const auto& [node, page] : pages) {
    for (const auto& entry : page.entries) {
      const BlobId id = FromProto(entry.fragment().blob());
      if (id > placed.end) break;
      const uint32_t index = entry.fragment().index();
      if (!entry.corrupt() && index < 32) sound[id] |= uint32_t{1} << index;
    }
  }
  std::vector<Stretch::Lacking> unreadable;
  for (const PlacedBlobs::Blob& blob : placed.blobs) {
    if (blob.id <= placed.end && blob.length != 0 && std::popcount(sound[blob.id]) < needed)
      unreadable.push_back({blob.group, blob.id});
  }
  return unreadable;
}

}  // namespace

absl::StatusOr<bool> LossScan::Step(JobContext& context) {
  OPENEFS_RETURN_IF_ERROR(TakeNewestState(context).status());
  const metadata::ClusterStatePtr cluster = context.cluster;
  const pb::ClusterMap& map = cluster->map();
  if (const pb::PlacementGroup* group = NextGroup(map)) {
    OPENEFS_RETURN_IF_ERROR(CheckPage(context, *group));
    return false;
  }
  const auto remains = [&](const auto& store) {
    return IsUp(map, store.first) && FindDataNode(map, store.first)->store_id() == store.second;
  };
  if (std::ranges::all_of(counted_stores_, remains)) return true;
  after_ = {};
  counted_stores_.clear();
  return false;
}

const pb::PlacementGroup* LossScan::NextGroup(const pb::ClusterMap& map) const {
  const pb::PlacementGroup* next = nullptr;
  for (const pb::PlacementGroup& group : map.placement_groups()) {
    if (LastBlobOf(static_cast<uint16_t>(group.id())) <= after_) continue;
    if (next != nullptr && next->id() < group.id()) continue;
    const auto is_affected_by = [&](NodeId id) {
      if (scope_ == Scope::kSlots)
        return std::ranges::count(PlacesOf(group), id, &FragmentPlace::node) > 0;
      const pb::DataNode* node = FindDataNode(map, id);
      return node != nullptr && (group.zone().empty() || group.zone() == node->az());
    };
    if (std::ranges::any_of(lost_, is_affected_by)) next = &group;
  }
  return next;
}

absl::Status LossScan::CheckPage(JobContext& context, const pb::PlacementGroup& group) {
  const datastore::CodeSpec* code = datastore::FindCode(group.code());
  if (code == nullptr) return absl::UnimplementedError("unknown erasure code");
  const auto id = static_cast<uint16_t>(group.id());
  after_ = std::max(after_, BlobId::Make(id, 0, 0));
  // The metadata comes first: a blob that is in use had its fragments stored before.
  OPENEFS_ASSIGN_OR_RETURN(PlacedBlobs placed, ListPlaced(context, id, after_));
  std::map<NodeId, DataNodes::Page> pages;
  if (!placed.blobs.empty()) pages = ListSurvivors(context, group);
  for (const auto& [node, page] : pages) {
    if (!page.end)
      placed.end = std::min(placed.end, FromProto(page.entries.back().fragment().blob()));
  }
  std::vector<Stretch::Lacking> unreadable = FindUnreadable(placed, pages, code->k);
  OPENEFS_RETURN_IF_ERROR(DropUnused(context, &unreadable));
  if (unreadable.empty()) {
    after_ = placed.end;
    return absl::OkStatus();
  }
  for (const NodeId node : group.node_ids()) {
    if (lost_.contains(node) || pages.contains(node) || !IsUp(context.cluster->map(), node))
      continue;
    return absl::UnavailableError(
        absl::StrCat("data node ", node, " does not answer the data check"));
  }
  return absl::FailedPreconditionError(absl::StrCat(
      "files would be unreadable without the disk of data node ", absl::StrJoin(lost_, ", "),
      ": bring back the data nodes that are down, and let repair finish"));
}

// A store that a lost node offers instead counts too: it may be the original disk, mounted late.
std::map<NodeId, DataNodes::Page> LossScan::ListSurvivors(JobContext context,
                                                          const pb::PlacementGroup& group) {
  const auto survivors = std::make_shared<pb::ClusterState>();
  std::set<NodeId> ids;
  for (const FragmentPlace& place : PlacesOf(group)) {
    const pb::DataNode* known = FindDataNode(context.cluster->map(), place.node);
    const bool is_lost = lost_.contains(place.node);
    if (known == nullptr) continue;
    if (is_lost && (scope_ != Scope::kSlots || known->offered_store_id().empty())) continue;
    ids.insert(place.node);
    pb::DataNode& node = *survivors->mutable_map()->add_data_nodes() = *known;
    if (!is_lost) continue;
    node.set_store_id(known->offered_store_id());
    node.set_status(pb::NODE_UP);
  }
  context.cluster = survivors;
  auto pages = nodes_.List(context, ids, after_);
  for (const auto& [node, page] : pages) {
    if (!lost_.contains(node))
      counted_stores_.try_emplace(node, FindDataNode(survivors->map(), node)->store_id());
  }
  return pages;
}

absl::Status CheckBlobsWithout(metadata::MetadataClient& client, const ConnectDataNode& connect,
                               std::set<NodeId> lost, LossScan::Scope scope) {
  OPENEFS_ASSIGN_OR_RETURN(pb::ClusterState state, GetClusterState(client));
  const auto blobs = datastore::MakeBlobClient(connect, {}, SystemClock::Get());
  metrics::Counter items;
  JobContext context{client,
                     *blobs,
                     connect,
                     *SystemClock::Get(),
                     std::make_shared<StopSignal>(),
                     std::make_shared<const pb::ClusterState>(std::move(state)),
                     items};
  LossScan scan(std::move(lost), scope);
  for (int retries = 0;;) {
    const absl::StatusOr<bool> done = scan.Step(context);
    if (done.ok() && !*done) {
      retries = 0;
    } else if (!absl::IsUnavailable(done.status()) || ++retries > kLossScanRetries ||
               !context.signal->Sleep(kLossScanRetryMs)) {
      return done.status();
    }
  }
}

}  // namespace openefs::control
