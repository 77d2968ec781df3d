#include "control/cluster/repair/loss_scan.h"

#include <algorithm>
#include <bit>
#include <memory>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/cluster/placement/fragment_places.h"
#include "control/cluster/repair/groups_at_risk.h"
#include "control/core/scheduler/fence.h"
#include "datastore/codes/code_table.h"

namespace openefs::control {
namespace {

// Calls fail until a new connection is up, and a dead node takes 3 s to be marked down.
constexpr int kLossScanRetries = 10;
constexpr int64_t kLossScanRetryMs = 1'000;

// Pages of different placement groups come from different disks, so a large cluster reads several
// at once. The scanning host's processors set the limit.
constexpr int kNodesPerLane = 12;
constexpr int kMaxLanes = 8;

constexpr BlobId kLastBlob = LastBlobOf(UINT16_MAX);

// Null: the node has no disk to lose.
const pb::DataNode* FindRemovable(const pb::ClusterMap& map, NodeId id) {
  const pb::DataNode* node = FindDataNode(map, id);
  return node != nullptr && node->status() != pb::NODE_GONE ? node : nullptr;
}

// Nothing is known behind a node's last entry.
void EndWithPages(const std::map<NodeId, DataNodes::Page>& pages, PlacedBlobs& placed) {
  for (const auto& [node, page] : pages) {
    if (!page.end)
      placed.end = std::min(placed.end, FromProto(page.entries.back().fragment().blob()));
  }
}

// The blobs up to `placed.end` of which `pages` have fewer than `needed` sound fragments.
std::vector<Stretch::Lacking> FindUnreadable(const PlacedBlobs& placed,
                                             const std::map<NodeId, DataNodes::Page>& pages,
                                             int needed) {
  std::vector<uint32_t> sound(placed.blobs.size());
  for (const auto& [node, page] : pages) {
    size_t at = 0;
    for (const auto& entry : page.entries) {
      const BlobId id = FromProto(entry.fragment().blob());
      while (at < sound.size() && placed.blobs[at].id < id) ++at;
      if (at == sound.size()) break;
      const uint32_t index = entry.fragment().index();
      if (placed.blobs[at].id == id && !entry.corrupt() && index < 32)
        sound[at] |= uint32_t{1} << index;
    }
  }
  std::vector<Stretch::Lacking> unreadable;
  for (size_t i = 0; i < sound.size() && placed.blobs[i].id <= placed.end; ++i) {
    const PlacedBlobs::Blob& blob = placed.blobs[i];
    if (blob.length != 0 && std::popcount(sound[i]) < needed)
      unreadable.push_back({blob.group, blob.id});
  }
  return unreadable;
}

}  // namespace

absl::StatusOr<bool> LossScan::Step(JobContext& context) {
  OPENEFS_RETURN_IF_ERROR(TakeNewestState(context).status());
  OPENEFS_RETURN_IF_ERROR(FenceLateWrites(context));
  if (lanes_.empty()) Restart(context.cluster->map());
  OPENEFS_RETURN_IF_ERROR(CheckPages(context));
  if (ranges_.empty()) RepeatGroupsOfAbsentStores(context.cluster->map());
  if (ranges_.empty() && !outages_.empty()) OPENEFS_RETURN_IF_ERROR(SelectGroups(context));
  if (!ranges_.empty()) return false;
  if (UnreadableBlobs() > loss_.accepted_blobs.value_or(0)) return Refusal(context.cluster->map());
  return true;
}

uint64_t LossScan::UnreadableBlobs() const {
  uint64_t blobs = 0;
  for (const auto& [group, of_group] : unreadable_) blobs += of_group;
  return blobs;
}

void LossScan::Restart(const pb::ClusterMap& map) {
  lanes_.resize(std::clamp(map.data_nodes_size() / kNodesPerLane, 1, kMaxLanes));
  counted_.clear();
  selected_.clear();
  unreadable_.clear();
  ranges_.clear();
  if (!outages_.empty()) return;  // SelectGroups adds the ranges
  ranges_.push_back({BlobId(), kLastBlob});
  std::vector<uint16_t> ids;
  for (const auto& group : map.placement_groups()) ids.push_back(static_cast<uint16_t>(group.id()));
  std::ranges::sort(ids);
  for (size_t lane = 1; lane < lanes_.size() && ids.size() > lanes_.size(); ++lane) {
    const BlobId border = LastBlobOf(ids[ids.size() * lane / lanes_.size() - 1]);
    ranges_.back().last = border;
    ranges_.push_back({border, kLastBlob});
  }
}

absl::Status LossScan::CheckPages(JobContext& context) {
  const size_t busy = std::min(lanes_.size(), ranges_.size());
  {
    std::vector<std::jthread> threads;
    for (size_t i = 0; i < busy; ++i) {
      const auto advance = [this, &context, i] {
        lanes_[i].status = Advance(context, lanes_[i], ranges_[i]);
      };
      if (context.concurrent && busy > 1) {
        threads.emplace_back(advance);
      } else {
        advance();
      }
    }
  }
  absl::Status status;
  for (size_t i = 0; i < busy; ++i) {
    for (const auto& [store, group] : std::exchange(lanes_[i].counted, {}))
      counted_[store].insert(group);
    for (const auto& [group, blobs] : std::exchange(lanes_[i].unreadable, {}))
      unreadable_[group] += blobs;
    // A blob that is known to need the disks outweighs what is not known.
    const absl::Status& found = lanes_[i].status;
    const bool needs_disks =
        absl::IsFailedPrecondition(found) && !metadata::RefusalOf(found).has_value();
    if (status.ok() || needs_disks) status = found;
  }
  std::erase_if(ranges_, [](const Range& range) { return range.after >= range.last; });
  return status;
}

void LossScan::RepeatGroupsOfAbsentStores(const pb::ClusterMap& map) {
  std::set<uint16_t> groups;
  std::erase_if(counted_, [&](const auto& each) {
    const auto& [node, store_id] = each.first;
    if (IsUp(map, node) && FindDataNode(map, node)->store_id() == store_id) return false;
    groups.insert(each.second.begin(), each.second.end());
    return true;
  });
  for (const uint16_t id : groups) AddGroup(id);
}

// Runs whenever no range is left. The lost nodes' own groups come first. The others are judged
// after them, and again by every later step, so that the judgement is recent when the scan ends.
absl::Status LossScan::SelectGroups(JobContext& context) {
  const pb::ClusterMap& map = context.cluster->map();
  const std::set<std::string> zones = ZonesThatCount(map);
  const auto is_lost = [&](const FragmentPlace& place) { return loss_.nodes.contains(place.node); };
  std::vector<uint16_t> others;
  for (const pb::PlacementGroup& group : map.placement_groups()) {
    const auto id = static_cast<uint16_t>(group.id());
    if (selected_.contains(id) || !zones.contains(group.zone())) continue;
    if (std::ranges::any_of(PlacesOf(group), is_lost)) {
      AddGroup(id);
    } else {
      others.push_back(id);
    }
  }
  if (others.empty() || !ranges_.empty()) return absl::OkStatus();
  OPENEFS_ASSIGN_OR_RETURN(const std::set<uint16_t> at_risk,
                           FindGroupsAtRisk(context, lanes_.front().nodes));
  for (const uint16_t id : others) {
    if (at_risk.contains(id)) AddGroup(id);
  }
  return absl::OkStatus();
}

void LossScan::AddGroup(uint16_t id) {
  selected_.insert(id);
  unreadable_.erase(id);
  ranges_.push_back({BlobId::Make(id, 0, 0), LastBlobOf(id)});
}

absl::Status LossScan::Refusal(const pb::ClusterMap& map) const {
  std::vector<NodeId> down;
  for (const pb::DataNode& node : map.data_nodes()) {
    if (node.status() == pb::NODE_DOWN && !loss_.nodes.contains(node.node_id()))
      down.push_back(node.node_id());
  }
  std::string text = absl::StrCat("files would be unreadable without the disk of data node ",
                                  absl::StrJoin(loss_.nodes, ", "));
  const uint64_t blobs = UnreadableBlobs();
  if (blobs > 0) {
    absl::StrAppend(&text, ": ", blobs, blobs == 1 ? " blob has" : " blobs have",
                    " too few fragments elsewhere");
  }
  if (down.empty()) {
    absl::StrAppend(&text, ". No other data node is down. If the disk still works, keep its node ",
                    "running and let repair finish");
  } else {
    absl::StrAppend(&text, ". Bring back data node ", absl::StrJoin(down, ", "),
                    ", and let repair finish");
  }
  if (blobs > 0) {
    absl::StrAppend(&text, ". If these blobs are unreadable for good, pass --accept-lost-blobs ",
                    blobs);
  }
  return absl::FailedPreconditionError(text);
}

absl::Status LossScan::Advance(JobContext context, Lane& lane, Range& range) const {
  SkipBlobsNotStored(context, lane, range);
  const pb::PlacementGroup* group = NextGroup(context.cluster->map(), range);
  if (group != nullptr) return CheckPage(context, lane, *group, range.after);
  range.after = range.last;
  return absl::OkStatus();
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
          Execute(context.metadata, kSystemGroup, std::move(renewal), {.signal = context.signal});
      if (metadata::RefusalOf(renewed.status()) == pb::FS_STALE)
        return absl::UnavailableError("a data node has just come back");
      OPENEFS_RETURN_IF_ERROR(renewed.status());
    }
    outages_ = std::move(outages);
    is_fenced_ = outages_.empty();
    Restart(context.cluster->map());
  }
  if (is_fenced_) return absl::OkStatus();
  OPENEFS_RETURN_IF_ERROR(TakeNewestState(context).status());
  OPENEFS_RETURN_IF_ERROR(FenceOlderWriters(context, NamespaceGroups(*context.cluster)));
  is_fenced_ = true;
  return absl::OkStatus();
}

// Nodes that run can tell which blobs they have. So a drained node costs one call.
void LossScan::SkipBlobsNotStored(JobContext& context, Lane& lane, Range& range) const {
  if (!outages_.empty()) return;
  const auto pages = lane.nodes.List(context, loss_.nodes, range.after, 1);
  BlobId last_not_stored = kLastBlob;
  for (const NodeId node : loss_.nodes) {
    if (FindRemovable(context.cluster->map(), node) == nullptr) continue;
    const auto page = pages.find(node);
    if (page == pages.end()) return;
    if (page->second.entries.empty()) continue;
    const BlobId first = FromProto(page->second.entries.front().fragment().blob());
    last_not_stored = std::min(last_not_stored, BlobBefore(first));
  }
  range.after = std::max(range.after, last_not_stored);
}

// A lost blob of which the running nodes have no sound fragment does not need them.
void LossScan::DropBlobsNotStored(JobContext& context, Lane& lane, BlobId after,
                                  PlacedBlobs& placed,
                                  std::vector<Stretch::Lacking>& unreadable) const {
  if (!outages_.empty() || unreadable.empty()) return;
  const auto pages = lane.nodes.List(context, loss_.nodes, after);
  for (const NodeId node : loss_.nodes) {
    if (FindRemovable(context.cluster->map(), node) != nullptr && !pages.contains(node)) return;
  }
  EndWithPages(pages, placed);
  std::set<BlobId> not_stored;
  for (const Stretch::Lacking& blob : FindUnreadable(placed, pages, 1)) not_stored.insert(blob.id);
  std::erase_if(unreadable, [&](const Stretch::Lacking& blob) {
    return blob.id > placed.end || not_stored.contains(blob.id);
  });
}

// "" stands for Regional groups.
std::set<std::string> LossScan::ZonesThatCount(const pb::ClusterMap& map) const {
  std::set<std::string> zones;
  for (const NodeId id : loss_.nodes) {
    const pb::DataNode* node = FindRemovable(map, id);
    if (node == nullptr) continue;
    zones.insert("");
    if (!loss_.gives_up_one_zone_data) zones.insert(node->az());
  }
  return zones;
}

const pb::PlacementGroup* LossScan::NextGroup(const pb::ClusterMap& map, const Range& range) const {
  const std::set<std::string> zones = ZonesThatCount(map);
  const pb::PlacementGroup* next = nullptr;
  for (const pb::PlacementGroup& group : map.placement_groups()) {
    const BlobId last = LastBlobOf(static_cast<uint16_t>(group.id()));
    if (last <= range.after || last > range.last) continue;
    if (next != nullptr && next->id() < group.id()) continue;
    if (zones.contains(group.zone())) next = &group;
  }
  return next;
}

absl::Status LossScan::CheckPage(JobContext& context, Lane& lane, const pb::PlacementGroup& group,
                                 BlobId& after) const {
  const datastore::CodeSpec* code = datastore::FindCode(group.code());
  if (code == nullptr) return absl::UnimplementedError("unknown erasure code");
  const auto id = static_cast<uint16_t>(group.id());
  after = std::max(after, BlobId::Make(id, 0, 0));
  // The metadata comes first: a blob that is in use had its fragments stored before.
  OPENEFS_ASSIGN_OR_RETURN(PlacedBlobs placed, ListPlaced(context, id, after));
  std::map<NodeId, DataNodes::Page> pages;
  if (!placed.blobs.empty())
    pages = ListSurvivors(context, lane, group, after, placed.FragmentPageLimit());
  EndWithPages(pages, placed);
  std::vector<Stretch::Lacking> unreadable = FindUnreadable(placed, pages, code->k);
  DropBlobsNotStored(context, lane, after, placed, unreadable);
  OPENEFS_RETURN_IF_ERROR(DropUnused(context, &unreadable));
  if (unreadable.empty()) {
    after = placed.end;
    return absl::OkStatus();
  }
  for (const NodeId node : group.node_ids()) {
    if (loss_.nodes.contains(node) || pages.contains(node) || !IsUp(context.cluster->map(), node))
      continue;
    return absl::UnavailableError(
        absl::StrCat("data node ", node, " does not answer the data check"));
  }
  if (!loss_.accepted_blobs.has_value()) return Refusal(context.cluster->map());
  lane.unreadable[id] += unreadable.size();
  after = placed.end;
  return absl::OkStatus();
}

std::map<NodeId, DataNodes::Page> LossScan::ListSurvivors(JobContext context, Lane& lane,
                                                          const pb::PlacementGroup& group,
                                                          BlobId after, size_t limit) const {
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
  auto pages = lane.nodes.List(context, ids, after, limit);
  for (const auto& [node, page] : pages) {
    if (loss_.nodes.contains(node)) continue;
    const Store store(node, FindDataNode(survivors->map(), node)->store_id());
    lane.counted[store] = static_cast<uint16_t>(group.id());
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
  context.concurrent = true;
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
