#include "metadata/client/cluster_changes.h"

#include <algorithm>
#include <utility>

namespace openefs::metadata {

pb::Operation GetClusterChanges(const pb::ClusterState* known) {
  pb::Operation get;
  get.mutable_get_cluster_state()->set_known_epoch(known == nullptr ? 0 : known->map().epoch());
  get.mutable_get_cluster_state()->set_accepts_changes(known != nullptr);
  return get;
}

std::shared_ptr<const pb::ClusterState> ApplyClusterChanges(
    std::shared_ptr<const pb::ClusterState> known, pb::ClusterState answer) {
  if (known != nullptr && answer.map().epoch() <= known->map().epoch()) return known;
  if (answer.since_epoch() == 0) return std::make_shared<const pb::ClusterState>(std::move(answer));
  auto state = std::make_shared<pb::ClusterState>(*known);
  state->mutable_map()->set_epoch(answer.map().epoch());
  state->mutable_map()->set_migration_steps(answer.map().migration_steps());
  state->set_time_ms(answer.time_ms());
  state->set_rules(answer.rules());
  state->set_serves_rpc_with_tls(answer.serves_rpc_with_tls());
  auto& all = *state->mutable_file_systems();  // ordered by id
  const auto place_of = [&all](uint64_t id) {
    return std::partition_point(all.begin(), all.end(),
                                [id](const pb::FileSystem& each) { return each.fs_id() < id; }) -
           all.begin();
  };
  for (const uint64_t id : answer.removed_file_systems()) {
    const auto place = all.begin() + place_of(id);
    if (place != all.end() && place->fs_id() == id) all.erase(place);
  }
  for (pb::FileSystem& added : *answer.mutable_file_systems()) {
    const auto place = place_of(added.fs_id());
    all.Add(std::move(added));
    std::rotate(all.pointer_begin() + place, all.pointer_end() - 1, all.pointer_end());
  }
  return state;
}

}  // namespace openefs::metadata
