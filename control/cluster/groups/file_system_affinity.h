// Finds file systems whose clients are in another zone than their group's leader, because other
// file systems hold it there, and chooses a better group (docs/internals/groups.md). Pure:
// control/cluster/groups/follow_clients.cc carries it out.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "control/cluster/groups/group_plan.h"

namespace openefs::control {

// One thread.
class FileSystemAffinity {
 public:
  // A file system stays for so long after any migration, also a manual or a failed one.
  static constexpr int64_t kRestMs = int64_t{6} * 3'600'000;
  // Between two migrations in the cluster. By then the groups' clients have been counted again.
  static constexpr int64_t kPauseMs = 30'000;

  struct Move {
    FileSystemId fs_id = 0;
    GroupId to = 0;  // 0: no group fits
    std::string zone;
    uint32_t replicas = 0;  // of its present group
  };

  // LeaderAffinity has observed `layout`. `views` are the leaders'. `now_ms` is monotonic.
  void Observe(const std::map<GroupId, pb::MetadataNodeStatus::Group>& views,
               const GroupLayout& layout, int64_t now_ms);

  // Whether the last observation found any file system far from its leader.
  bool HasMisplaced() const;

  // For a file system that has been busy far from its leader for `after_ms`. `cluster_ms` is the
  // system group's time.
  std::optional<Move> Choose(const GroupLayout& layout, const pb::ClusterState& state,
                             int64_t after_ms, uint64_t cluster_ms) const;

  // The file system is not chosen again before it has been busy for `more_ms`.
  void Postpone(FileSystemId fs_id, int64_t after_ms, int64_t more_ms) {
    misplaced_.at(fs_id).busy_ms = after_ms - std::min(after_ms, more_ms);
  }

 private:
  struct Misplaced {
    std::string zone;
    int64_t busy_ms = 0;  // without its pauses
    int64_t seen_ms = 0;
  };

  // 0: there is none.
  GroupId FindGroup(const GroupLayout& layout, const GroupLayout::Group& from,
                    const std::string& zone) const;

  int64_t observed_ms_ = 0;
  std::map<FileSystemId, Misplaced> misplaced_;
  std::set<GroupId> busy_groups_;
};

}  // namespace openefs::control
