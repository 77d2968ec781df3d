#include "metadata/service/leader_hints.h"

namespace openefs::metadata {

void LeaderHints::CountRequest(const tls::Identity& caller, const pb::SegmentRequest& request) {
  const bool is_of_client = request.has_credentials() && caller.role != Role::kControl;
  // Any replica serves a read under a lease, so it gains nothing from a near leader.
  if (!is_of_client || request.has_leased_read() || request.group() >= kGroupIdLimit) return;
  const MutexLock lock(mu_);
  auto& counts = groups_[request.group()].segments_by_zone;
  ++(caller.role == Role::kFrontend ? counts[caller.az] : counts[""]);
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
  }
}

}  // namespace openefs::metadata
