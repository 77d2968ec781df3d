// What a node reports to the planners (control/cluster/groups/leader_affinity.h,
// file_system_affinity.h): where the clients of its groups and file systems are, and which leaders
// an operator chose. It is kept in memory only.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "common/clock.h"
#include "common/ids.h"
#include "common/mutex.h"
#include "common/tls/identity.h"
#include "proto/metadata.pb.h"

namespace openefs::metadata {

// Long enough to begin the maintenance for which an operator moved leadership.
inline constexpr int64_t kChosenLeaderMs = 600'000;

// Any thread.
class LeaderHints {
 public:
  explicit LeaderHints(const Clock* clock) : clock_(clock) {}

  // Counts only requests of NFS clients. Relayed ones count for the empty zone.
  void CountRequest(const tls::Identity& caller, const pb::SegmentRequest& request);
  void NoteTransfer(GroupId group, const pb::MetadataAdminRequest::Transfer& transfer);

  // Adds the hints to the groups that `status` lists.
  void Report(pb::MetadataNodeStatus* status) const;

 private:
  using ZoneCounts = absl::flat_hash_map<std::string, uint64_t>;
  struct Hints {
    void CloseWindow(int64_t now_ms);

    ZoneCounts segments_by_zone;
    int64_t window_start_ms = 0;
    absl::flat_hash_map<FileSystemId, ZoneCounts> window;
    std::vector<pb::MetadataNodeStatus::BusyFileSystem> busy;  // in the window before
    NodeId chosen_leader = 0;
    int64_t chosen_until_ms = 0;
  };

  const Clock* const clock_;
  mutable Mutex mu_;
  absl::flat_hash_map<GroupId, Hints> groups_ ABSL_GUARDED_BY(mu_);  // at most kGroupIdLimit
};

}  // namespace openefs::metadata
