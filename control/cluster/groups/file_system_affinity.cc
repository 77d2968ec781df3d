#include "control/cluster/groups/file_system_affinity.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "common/shards.h"

namespace openefs::control {
namespace {

// Of a longer time between two observations nothing is known.
constexpr int64_t kLongestCountedRoundMs = 5'000;
// A file system's time counts on after a pause of its clients of up to this length.
constexpr int64_t kLongestClientPauseMs = 600'000;

bool LiesIn(const GroupLayout& layout, NodeId node, const std::string& zone) {
  return layout.nodes.contains(node) && layout.nodes.at(node).az == zone;
}

// A migration adds work and a pause, so it waits for repairs and maintenance to end.
bool IsAtRest(const GroupLayout& layout, const GroupLayout::Group& group) {
  const auto is_sound = [&layout](NodeId node) {
    return layout.nodes.contains(node) && layout.nodes.at(node).stable &&
           !layout.nodes.at(node).low_space;
  };
  return group.leader != 0 && !group.pinned && group.record.leaving().empty() &&
         std::ranges::all_of(group.record.nodes(), is_sound);
}

bool HasReplicaIn(const GroupLayout& layout, const GroupLayout::Group& group,
                  const std::string& zone) {
  return std::ranges::any_of(group.record.nodes(),
                             [&](NodeId node) { return LiesIn(layout, node, zone); });
}

// Nobody counts the rows of one file system, so the room must suffice for its whole group.
bool CanTakeFrom(const GroupLayout& layout, const GroupLayout::Group& group,
                 const GroupLayout::Group& from) {
  const pb::MetadataGroup& record = group.record;
  const auto has_room = [&](NodeId node) {
    return layout.nodes.at(node).free_bytes / 2 >= from.store_bytes;
  };
  return (record.ready() || !IsPlacedGroup(record.id())) && !record.crowded() &&
         record.replicas() == from.record.replicas() &&
         record.nodes_size() >= from.record.nodes_size() &&
         group.file_systems < kFileSystemsOfGroup && IsAtRest(layout, group) &&
         std::ranges::all_of(record.nodes(), has_room);
}

bool HasMigratedWithin(const pb::FileSystem& fs, int64_t period_ms, uint64_t cluster_ms) {
  const bool is_recent = cluster_ms < fs.last_migration_ms() + static_cast<uint64_t>(period_ms);
  return fs.has_migration() || (fs.last_migration_ms() != 0 && is_recent);
}

}  // namespace

void FileSystemAffinity::Observe(const std::map<GroupId, pb::MetadataNodeStatus::Group>& views,
                                 const GroupLayout& layout, int64_t now_ms) {
  const int64_t round_ms =
      std::min(now_ms - std::exchange(observed_ms_, now_ms), kLongestCountedRoundMs);
  busy_groups_.clear();
  for (const auto& [id, group] : layout.groups) {
    if (!views.contains(id)) continue;
    for (const auto& busy : views.at(id).busy_file_systems()) {
      busy_groups_.insert(id);
      const std::string& zone = busy.zone();
      // If the whole group's clients are in that zone, its leadership moves instead.
      const bool is_far =
          !zone.empty() && zone != group.client_zone && !LiesIn(layout, group.leader, zone);
      if (!is_far || IsSharded(busy.fs_id())) {
        misplaced_.erase(busy.fs_id());
        continue;
      }
      Misplaced& known = misplaced_[busy.fs_id()];
      known = {zone, known.zone == zone ? known.busy_ms + round_ms : 0, now_ms};
    }
  }
  std::erase_if(misplaced_, [now_ms](const auto& each) {
    return now_ms - each.second.seen_ms > kLongestClientPauseMs;
  });
}

bool FileSystemAffinity::HasMisplaced() const {
  return std::ranges::any_of(
      misplaced_, [this](const auto& each) { return each.second.seen_ms == observed_ms_; });
}

std::optional<FileSystemAffinity::Move> FileSystemAffinity::Choose(const GroupLayout& layout,
                                                                   const pb::ClusterState& state,
                                                                   int64_t after_ms,
                                                                   uint64_t cluster_ms) const {
  for (const pb::FileSystem& fs : state.file_systems()) {
    if (HasMigratedWithin(fs, kPauseMs, cluster_ms)) return std::nullopt;
  }
  std::optional<Move> move;
  for (const pb::FileSystem& fs : state.file_systems()) {
    const auto found = misplaced_.find(fs.fs_id());
    if (found == misplaced_.end() || HasMigratedWithin(fs, kRestMs, cluster_ms)) continue;
    const Misplaced& misplaced = found->second;
    if (misplaced.seen_ms != observed_ms_ || misplaced.busy_ms < after_ms) continue;
    const GroupLayout::Group& from = layout.groups.at(fs.groups(0));
    if (!IsAtRest(layout, from) || !HasReplicaIn(layout, from, misplaced.zone)) continue;
    move = Move{fs.fs_id(), FindGroup(layout, from, misplaced.zone), misplaced.zone,
                from.record.replicas()};
    if (move->to != 0) break;
  }
  return move;
}

// The best group is led in the zone for its own clients. An idle one follows the file system.
GroupId FileSystemAffinity::FindGroup(const GroupLayout& layout, const GroupLayout::Group& from,
                                      const std::string& zone) const {
  std::set<std::tuple<bool, bool, double, GroupId>> ranked;
  for (const auto& [id, group] : layout.groups) {
    if (id == from.record.id() || !CanTakeFrom(layout, group, from)) continue;
    const bool is_led_there = LiesIn(layout, group.leader, zone);
    const bool belongs_there = is_led_there && group.client_zone == zone;
    const bool is_idle = group.client_zone.empty() && !busy_groups_.contains(id);
    if (belongs_there || (is_idle && HasReplicaIn(layout, group, zone)))
      ranked.emplace(!belongs_there, !is_led_there, group.weight, id);
  }
  return ranked.empty() ? 0 : std::get<GroupId>(*ranked.begin());
}

}  // namespace openefs::control
