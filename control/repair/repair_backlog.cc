#include "control/repair/repair_backlog.h"

#include <set>
#include <string>
#include <utility>

#include "control/placement/fragment_places.h"
#include "control/records/system_client.h"
#include "control/scheduler/job.h"
#include "metadata/client/execute_one.h"

namespace openefs::control {
namespace {

constexpr uint32_t kMaxListed = 4'096;
// A person looks: so many blobs are counted in a second, "more" says the rest.
constexpr int kMaxPages = 64;

std::set<NodeId> FindUpNodes(const pb::ClusterMap& map) {
  std::set<NodeId> up;
  for (const pb::DataNode& node : map.data_nodes()) {
    if (node.status() == pb::NODE_UP) up.insert(node.node_id());
  }
  return up;
}

// By placement group: the fragments that can be written now.
std::map<uint32_t, uint32_t> FindWritable(const pb::ClusterMap& map) {
  const std::set<NodeId> up = FindUpNodes(map);
  std::map<uint32_t, uint32_t> writable;
  for (const pb::PlacementGroup& group : map.placement_groups()) {
    for (const FragmentPlace& place : PlacesOf(group)) {
      if (up.contains(place.node)) writable[group.id()] |= uint32_t{1} << place.fragment;
    }
  }
  return writable;
}

std::map<NodeId, uint64_t> FindAbsent(const pb::ClusterMap& map) {
  const std::set<NodeId> up = FindUpNodes(map);
  std::map<NodeId, uint64_t> absent;
  for (const pb::PlacementGroup& group : map.placement_groups()) {
    const std::set<NodeId> members(group.node_ids().begin(), group.node_ids().end());
    for (const NodeId node : members) {
      if (!up.contains(node)) ++absent[node];
    }
  }
  return absent;
}

absl::Status CountGroup(const std::shared_ptr<StopSignal>& signal, metadata::MetadataClient& client,
                        GroupId group, const std::map<uint32_t, uint32_t>& writable,
                        RepairBacklog& backlog) {
  std::string after;
  for (int page = 0; page < kMaxPages; ++page) {
    pb::Operation list;
    list.mutable_list_repairs()->set_limit(kMaxListed);
    list.mutable_list_repairs()->set_after(after);
    // A placed group without a leader is shown as such, and its repairs are not counted.
    const auto listed = IsPlacedGroup(group)
                            ? ExecuteWithin(kApiPatienceMs, client, group, std::move(list), signal)
                            : ExecuteOne(signal, client, group, std::move(list));
    if (!listed.ok()) return listed.status();
    const auto& repairs = listed->repairs().repairs();
    for (const pb::RepairsResult::Repair& repair : repairs) {
      const auto of_group = writable.find(FromProto(repair.id()).placement_group());
      const bool blocked =
          of_group == writable.end() || (repair.missing_mask() & of_group->second) == 0;
      ++backlog.blobs;
      backlog.bytes += repair.blob_length();
      backlog.blocked += blocked ? 1 : 0;
      backlog.blocked_bytes += blocked ? repair.blob_length() : 0;
      after = repair.key();
    }
    if (static_cast<uint32_t>(repairs.size()) < kMaxListed) return absl::OkStatus();
  }
  backlog.more = true;
  return absl::OkStatus();
}

}  // namespace

uint64_t RepairBacklog::SecondsLeft() const {
  return bytes_per_second == 0 ? 0 : (bytes - blocked_bytes) / bytes_per_second + 1;
}

void RepairBacklog::CompareWith(const RepairBacklog& earlier, int64_t ms) {
  if (more || earlier.more || ms <= 0 || bytes >= earlier.bytes) return;
  bytes_per_second = (earlier.bytes - bytes) * 1'000 / static_cast<uint64_t>(ms);
}

absl::StatusOr<RepairBacklog> CountRepairs(const std::shared_ptr<StopSignal>& signal,
                                           metadata::MetadataClient& client,
                                           const pb::ClusterState& cluster) {
  RepairBacklog backlog;
  backlog.absent = FindAbsent(cluster.map());
  const std::map<uint32_t, uint32_t> writable = FindWritable(cluster.map());
  for (const GroupId group : NamespaceGroups(cluster)) {
    const absl::Status counted = CountGroup(signal, client, group, writable, backlog);
    if (!counted.ok() && !IsPlacedGroup(group)) return counted;
    if (backlog.blobs >= uint64_t{kMaxPages} * kMaxListed) backlog.more = true;
    if (backlog.more) break;
  }
  return backlog;
}

}  // namespace openefs::control
