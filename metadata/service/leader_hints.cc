#include "metadata/service/leader_hints.h"

#include <utility>

#include "metadata/contract/client_zone.h"

namespace openefs::metadata {
namespace {

constexpr int64_t kBusyWindowMs = 5'000;
// Ten times as many as a group is meant to have.
constexpr size_t kMaxCountedFileSystems = 1'024;

}  // namespace

void LeaderHints::Hints::CloseWindow(int64_t now_ms) {
  const int64_t window_ms = now_ms - std::exchange(window_start_ms, now_ms);
  busy.clear();
  for (const auto& [fs_id, counts] : window) {
    int64_t total = 0;
    for (const auto& [zone, count] : counts) total += static_cast<int64_t>(count);
    if (!IsWorthFollowing(total, window_ms)) continue;
    pb::MetadataNodeStatus::BusyFileSystem& added = busy.emplace_back();
    added.set_fs_id(fs_id);
    for (const auto& [zone, count] : counts) {
      if (Dominates(static_cast<int64_t>(count), total)) added.set_zone(zone);
    }
  }
  window.clear();
}

void LeaderHints::CountRequest(const tls::Identity& caller, const pb::SegmentRequest& request) {
  const bool is_of_client = request.has_credentials() && caller.role != Role::kControl;
  // Any replica serves a read under a lease, so it gains nothing from a near leader.
  if (!is_of_client || request.has_leased_read() || request.group() >= kGroupIdLimit) return;
  const absl::string_view zone = caller.role == Role::kFrontend ? caller.az : absl::string_view();
  const int64_t now_ms = clock_->MonotonicMs();
  const MutexLock lock(mu_);
  Hints& hints = groups_[request.group()];
  ++hints.segments_by_zone[zone];
  if (now_ms - hints.window_start_ms >= kBusyWindowMs) hints.CloseWindow(now_ms);
  if (request.fs_id() != 0 && hints.window.size() < kMaxCountedFileSystems)
    ++hints.window[request.fs_id()][zone];
}

void LeaderHints::NoteTransfer(GroupId group, const pb::MetadataAdminRequest::Transfer& transfer) {
  if (transfer.planned() || group >= kGroupIdLimit) return;
  const MutexLock lock(mu_);
  Hints& hints = groups_[group];
  hints.chosen_leader = transfer.to();
  hints.chosen_until_ms = clock_->MonotonicMs() + kChosenLeaderMs;
}

void LeaderHints::Report(pb::MetadataNodeStatus* status) const {
  const int64_t now_ms = clock_->MonotonicMs();
  const MutexLock lock(mu_);
  for (pb::MetadataNodeStatus::Group& group : *status->mutable_groups()) {
    const auto found = groups_.find(group.group());
    if (found == groups_.end()) continue;
    const Hints& hints = found->second;
    if (now_ms < hints.chosen_until_ms) group.set_chosen_leader(hints.chosen_leader);
    if (!group.is_leader()) continue;
    group.mutable_segments_by_zone()->insert(hints.segments_by_zone.begin(),
                                             hints.segments_by_zone.end());
    if (now_ms - hints.window_start_ms < 2 * kBusyWindowMs)
      group.mutable_busy_file_systems()->Add(hints.busy.begin(), hints.busy.end());
  }
}

}  // namespace openefs::metadata
