// In which group a new file system is made.
#pragma once

#include <map>
#include "absl/status/statusor.h"
#include "common/ids.h"
#include "proto/metadata.pb.h"

namespace openefs::control {

inline constexpr uint32_t kUsualReplicas = 3;
// A file system that is created with this tag, and the value 6, gets a group of six replicas.
inline constexpr char kReplicasTag[] = "openefs:metadata-replicas";
// A Max I/O file system that is created with this tag gets so many shards.
inline constexpr char kShardsTag[] = "openefs:shards";

// 0: there is no such group.
uint32_t ReplicasOf(const pb::ClusterState& state, GroupId id);

// Whether a placed group is ready and whole, with so many replicas.
bool TakesFileSystems(const pb::MetadataGroup& group, uint32_t replicas);

// Shards of one file system count once in a group.
std::map<GroupId, int64_t> CountFileSystems(const pb::ClusterState& state);

class GroupChoice {
 public:
  explicit GroupChoice(const pb::ClusterState& state)
      : groups_(state.metadata_groups()),
        is_first_crowded_(state.first_group_crowded()),
        file_systems_(CountFileSystems(state)) {}

  // Chooses the whole placed group with the fewest file systems, if possible one that is not
  // crowded, and counts the new one. The first group cannot move, so it gets only a file system
  // that it has to itself or that no other takes. INTERNAL: no group has that many replicas.
  absl::StatusOr<GroupId> Take(uint32_t replicas);

 private:
  google::protobuf::RepeatedPtrField<pb::MetadataGroup> groups_;
  bool is_first_crowded_;
  std::map<GroupId, int64_t> file_systems_;
};

}  // namespace openefs::control
