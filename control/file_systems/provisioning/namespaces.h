// Makes and removes what the metadata has of a file system: its place in the cluster's state, and
// its files.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include <optional>
#include "absl/status/statusor.h"
#include "common/ids.h"
#include "common/stop_signal.h"
#include "control/cluster/groups/group_choice.h"
#include "metadata/client/metadata_client.h"

namespace openefs::control {

// Calls block, and any process may repeat them. `id` is the API's ("fs-..."). INTERNAL: a group has
// answered, and does not do it.
class Namespaces {
 public:
  // With `known`, only what has changed in the cluster state since is fetched.
  explicit Namespaces(metadata::MetadataClient* client,
                      std::shared_ptr<StopSignal> signal = std::make_shared<StopSignal>(),
                      std::shared_ptr<const pb::ClusterState> known = nullptr)
      : client_(client), signal_(std::move(signal)), state_(std::move(known)) {}

  // With its root directory, in groups of so many replicas. More than one shard is Max I/O.
  absl::StatusOr<pb::FileSystem> Make(const std::string& id, uint32_t replicas = kUsualReplicas,
                                      uint32_t shards = 1, std::optional<uint32_t> root_mode = {});
  // The same for the file system whose record has this key. It is available then, and the quota of
  // its tags is enforced.
  absl::StatusOr<pb::FileSystem> Complete(const std::string& key, const std::string& id,
                                          uint32_t replicas = kUsualReplicas, uint32_t shards = 1,
                                          std::optional<uint32_t> root_mode = {});
  // Does a part of the work. True: nothing is left.
  absl::StatusOr<bool> Remove(const std::string& id);

 private:
  absl::Status RefreshState();
  absl::StatusOr<pb::OperationResult> Ask(GroupId group, pb::Operation asked);
  absl::StatusOr<GroupId> ChooseGroup(uint32_t replicas);
  absl::StatusOr<pb::FileSystem> MakeShards(const std::string& id, uint32_t replicas,
                                            uint32_t shards, std::optional<uint32_t> root_mode);
  absl::StatusOr<bool> Purge(const pb::FileSystem& file_system, uint32_t entries);

  metadata::MetadataClient* const client_;
  const std::shared_ptr<StopSignal> signal_;
  std::shared_ptr<const pb::ClusterState> state_;
  std::optional<GroupChoice> choice_;
  int choices_left_ = 0;
};

}  // namespace openefs::control
