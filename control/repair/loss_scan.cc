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
#include "control/scheduler/fence.h"
#include "datastore/codes/code_table.h"

namespace openefs::control {
namespace {

// Calls fail until a new connection is up, and a dead node takes 3 s to be marked down.
constexpr int kLossScanRetries = 10;
constexpr int64_t kLossScanRetryMs = 1'000;

constexpr BlobId kLastBlob = LastBlobOf(UINT16_MAX);

// Null: the node has no disk to lose.
const pb::DataNode* FindRemovable(const pb::ClusterMap& map, NodeId id) {
  const pb::DataNode* node = FindDataNode(map, id);
  return node != nullptr && node->status() != pb::NODE_GONE ? node : nullptr;
}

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
  OPENEFS_RETURN_IF_ERROR(FenceLateWrites(context));
  SkipBlobsNotStored(context);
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
  Restart();
  return false;
}

void LossScan::Restart() {
  after_ = {};
  counted_stores_.clear();
}

// A paused front-end may have stored a blob on a lost disk, and commit it behind the scan. Once it
// is fenced off, it stores the blob again on the nodes that are up.
absl::Status LossScan::FenceLateWrites(JobContext& context) {
  Outages outages;
  std::vector<pb::Operation> renewals;
  for (const pb::DataNode& node : context.cluster->map().data_nodes()) {
    if (!loss_.nodes.contains(node.node_id()) || node.status() != pb::NODE_DOWN) continue;
    outages[node.node_id()] = node.down_since_ms();
    pb::SetNodeStatus* renewal = renewals.emplace_back().mutable_set_node_status();
    renewal->set_node_id(node.node_id());
    renewal->set_status(pb::NODE_DOWN);
    renewal->set_renew_memberships(true);
  }
  if (outages != outages_) {
    for (pb::Operation& renewal : renewals) {
      const auto renewed =
          Execute(context.signal, context.metadata, kSystemGroup, std::move(renewal));
      if (absl::IsFailedPrecondition(renewed.status()))
        return absl::UnavailableError("a data node has just come back");
      OPENEFS_RETURN_IF_ERROR(renewed.status());
    }
    outages_ = std::move(outages);
    is_fenced_ = outages_.empty();
    Restart();
  }
  if (is_fenced_) return absl::OkStatus();
  OPENEFS_RETURN_IF_ERROR(TakeNewestState(context).status());
  OPENEFS_RETURN_IF_ERROR(FenceOlderWriters(context, NamespaceGroups(*context.cluster)));
  is_fenced_ = true;
  return absl::OkStatus();
}

// Nodes that run can tell which blobs they have. So a drained node costs one call.
void LossScan::SkipBlobsNotStored(JobContext& context) {
  if (!outages_.empty() || after_ == kLastBlob) return;
  const auto pages = nodes_.List(context, loss_.nodes, after_);
  BlobId last_not_stored = kLastBlob;
  for (const NodeId node : loss_.nodes) {
    if (FindRemovable(context.cluster->map(), node) == nullptr) continue;
    const auto page = pages.find(node);
    if (page == pages.end()) return;
    if (page->second.entries.empty()) continue;
    const BlobId first = FromProto(page->second.entries.front().fragment().blob());
    last_not_stored = std::min(last_not_stored, BlobBefore(first));
  }
  after_ = std::max(after_, last_not_stored);
}

const pb::PlacementGroup* LossScan::NextGroup(const pb::ClusterMap& map) const {
  std::set<std::string> zones;  // of the groups that count; "" stands for Regional ones
  for (const NodeId id : loss_.nodes) {
    const pb::DataNode* node = FindRemovable(map, id);
    if (node == nullptr) continue;
    zones.insert("");
    if (!loss_.gives_up_one_zone_data) zones.insert(node->az());
  }
  const pb::PlacementGroup* next = nullptr;
  for (const pb::PlacementGroup& group : map.placement_groups()) {
    if (LastBlobOf(static_cast<uint16_t>(group.id())) <= after_) continue;
    if (next != nullptr && next->id() < group.id()) continue;
    if (zones.contains(group.zone())) next = &group;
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
    if (loss_.nodes.contains(node) || pages.contains(node) || !IsUp(context.cluster->map(), node))
      continue;
    return absl::UnavailableError(
        absl::StrCat("data node ", node, " does not answer the data check"));
  }
  return absl::FailedPreconditionError(absl::StrCat(
      "files would be unreadable without the disk of data node ", absl::StrJoin(loss_.nodes, ", "),
      ": bring back the data nodes that are down, and let repair finish"));
}

std::map<NodeId, DataNodes::Page> LossScan::ListSurvivors(JobContext context,
                                                          const pb::PlacementGroup& group) {
  const auto survivors = std::make_shared<pb::ClusterState>();
  const std::vector<FragmentPlace> places = PlacesOf(group);
  std::set<NodeId> ids;
  for (const pb::DataNode& known : context.cluster->map().data_nodes()) {
    const bool is_lost = loss_.nodes.contains(known.node_id());
    const bool counts = is_lost
                            ? loss_.keeps_offered_stores && !known.offered_store_id().empty()
                            : std::ranges::count(places, known.node_id(), &FragmentPlace::node) > 0;
    if (!counts) continue;
    ids.insert(known.node_id());
    pb::DataNode& node = *survivors->mutable_map()->add_data_nodes() = known;
    if (!is_lost) continue;
    node.set_store_id(known.offered_store_id());
    node.set_status(pb::NODE_UP);
  }
  context.cluster = survivors;
  auto pages = nodes_.List(context, ids, after_);
  for (const auto& [node, page] : pages) {
    if (!loss_.nodes.contains(node))
      counted_stores_.try_emplace(node, FindDataNode(survivors->map(), node)->store_id());
  }
  return pages;
}

LossScanRunner::LossScanRunner(metadata::MetadataClient& client, ConnectDataNode connect,
                               DiskLoss loss)
    : client_(client), connect_(std::move(connect)), scan_(std::move(loss)) {}

absl::Status LossScanRunner::Run() {
  OPENEFS_ASSIGN_OR_RETURN(pb::ClusterState state, GetClusterState(client_));
  const auto blobs = datastore::MakeBlobClient(connect_, {}, SystemClock::Get());
  metrics::Counter items;
  JobContext context{client_,
                     *blobs,
                     connect_,
                     *SystemClock::Get(),
                     std::make_shared<StopSignal>(),
                     std::make_shared<const pb::ClusterState>(std::move(state)),
                     items};
  for (int retries = 0;;) {
    const absl::StatusOr<bool> done = scan_.Step(context);
    if (done.ok() && !*done) {
      retries = 0;
    } else if (!absl::IsUnavailable(done.status()) || ++retries > kLossScanRetries ||
               !context.signal->Sleep(kLossScanRetryMs)) {
      return done.status();
    }
  }
}

}  // namespace openefs::control
