#include "control/cluster/repair/place_check.h"

#include <algorithm>
#include <bit>
#include <map>

#include "control/cluster/placement/fragment_places.h"
#include "control/cluster/placement/placement_plan.h"
#include "datastore/client/placement.h"

namespace openefs::control {
namespace {

// Blobs of which the node has a sound fragment, up to `end`.
std::set<BlobId> SoundUpTo(const DataNodes::Page& page, uint32_t place, BlobId end) {
  std::set<BlobId> sound;
  for (const pb::ListFragmentsResponse::Entry& entry : page.entries) {
    const BlobId id = FromProto(entry.fragment().blob());
    if (id <= end && entry.fragment().index() == place && !entry.corrupt()) sound.insert(id);
  }
  return sound;
}

// Adds the sound fragments of `blobs` that stand in the pages; returns up to which blob they tell.
BlobId CountSound(const std::map<NodeId, DataNodes::Page>& pages, const std::set<BlobId>& blobs,
                  BlobId end, std::map<BlobId, uint32_t>* sound) {
  for (const auto& [node, page] : pages) {
    if (!page.end) end = std::min(end, FromProto(page.entries.back().fragment().blob()));
    for (const pb::ListFragmentsResponse::Entry& entry : page.entries) {
      const BlobId id = FromProto(entry.fragment().blob());
      const uint32_t index = entry.fragment().index();
      if (!entry.corrupt() && index < 32 && blobs.contains(id)) (*sound)[id] |= 1u << index;
    }
  }
  return end;
}

// Who may have something of the group, of those that are waited for. UNAVAILABLE: without the
// others nobody can read any blob of it. That is an outage and no loss, however long it lasts.
absl::StatusOr<std::set<NodeId>> HoldersAwaited(const pb::ClusterMap& map,
                                                const pb::PlacementGroup& group, int to_read,
                                                uint64_t now_ms) {
  std::set<NodeId> awaited;
  int places = 0;
  bool all = true;
  for (const FragmentPlace& held : PlacesOf(group)) {
    const pb::DataNode* node = FindDataNode(map, held.node);
    // A node that offers another store is alive, and its own disk may only be unmounted.
    if (node != nullptr && IsGivenUp(map, *node, now_ms) && node->offered_store_id().empty()) {
      all = false;
      continue;
    }
    awaited.insert(held.node);
    places += held.role == FragmentPlace::kHolds ? 1 : 0;
  }
  if (all || places >= to_read) return awaited;
  return absl::UnavailableError("too many data nodes of the placement group are down");
}

}  // namespace

absl::StatusOr<std::set<BlobId>> LostForPlace(JobContext& context, DataNodes& nodes,
                                              const pb::PlacementGroup& group, uint32_t place,
                                              const std::set<BlobId>& blobs, uint64_t now_ms) {
  const datastore::CodeSpec* code = datastore::FindCode(group.code());
  if (code == nullptr) return absl::UnavailableError("unknown erasure code");
  const auto awaited = HoldersAwaited(context.cluster->map(), group, code->k, now_ms);
  if (!awaited.ok()) return awaited.status();
  std::map<BlobId, uint32_t> sound;  // fragments of each blob
  for (auto next = blobs.begin(); next != blobs.end();) {
    const auto pages = nodes.List(context, *awaited, BlobBefore(*next));
    if (context.signal->Stopped()) return absl::CancelledError("stopping");
    if (pages.size() != awaited->size()) {
      return absl::UnavailableError("some data nodes of the placement group are unavailable");
    }
    const BlobId last = LastBlobOf(static_cast<uint16_t>(group.id()));
    next = blobs.upper_bound(CountSound(pages, blobs, last, &sound));
  }
  std::set<BlobId> lost;
  for (const BlobId& blob : blobs) {
    const uint32_t found = sound[blob];
    if ((found >> place & 1) == 0 && std::popcount(found) < code->k) lost.insert(blob);
  }
  return lost;
}

absl::StatusOr<PlaceCheck> CheckPlace(JobContext& context, DataNodes& nodes,
                                      const pb::PlacementGroup& group, uint32_t place, NodeId node,
                                      BlobId after) {
  const auto id = static_cast<uint16_t>(group.id());
  PlaceCheck check;
  after = std::max(after, BlobId::Make(id, 0, 0));
  while (after < LastBlobOf(id)) {
    // The metadata first: what is in use then was on its nodes before.
    const absl::StatusOr<PlacedBlobs> placed = ListPlaced(context, id, after);
    if (!placed.ok()) return placed.status();
    const auto pages = nodes.List(context, {node}, after);
    if (context.signal->Stopped()) return absl::CancelledError("stopping");
    const auto page = pages.find(node);
    if (page == pages.end())
      return absl::UnavailableError("a data node failed to list its fragments");
    BlobId end = placed->end;
    if (!page->second.end) {
      end = std::min(end, FromProto(page->second.entries.back().fragment().blob()));
    }
    const std::set<BlobId> sound = SoundUpTo(page->second, place, end);
    for (const PlacedBlobs::Blob& blob : placed->blobs) {
      if (blob.id > end || blob.length == 0) continue;
      ++check.blobs;
      if (!sound.contains(blob.id)) check.lacking.push_back({blob.group, blob.id, 1u << place});
    }
    after = end;
  }
  return check;
}

}  // namespace openefs::control
