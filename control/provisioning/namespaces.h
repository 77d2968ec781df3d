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
#include "control/groups/group_choice.h"
#include "metadata/client/metadata_client.h"

namespace openefs::control {

// Calls block, and any process may repeat them. `id` is the API's ("fs-..."). INTERNAL: a group has
// answered, and does not do it.
class Namespaces {
 public:
  explicit Namespaces(metadata::MetadataClient* client,
                      std::shared_ptr<StopSignal> signal = std::make_shared<StopSignal>())
      : client_(client), signal_(std::move(signal)) {}

  // With its root directory, in groups of so many replicas. More than one shard is Max I/O.
  absl::StatusOr<pb::FileSystem> Make(const std::string& id, uint32_t replicas = kUsualReplicas,
                                      uint32_t shards = 1);
  // The same for the file system whose record has this key, which is available then.
  absl::StatusOr<pb::FileSystem> Complete(const std::string& key, const std::string& id,
                                          uint32_t replicas = kUsualReplicas, uint32_t shards = 1);
  // Does a part of the work. True: nothing is left.
  absl::StatusOr<bool> Remove(const std::string& id);

 private:
  absl::StatusOr<pb::OperationResult> Ask(GroupId group, pb::Operation asked);
  absl::StatusOr<GroupId> ChooseGroup(uint32_t replicas);
  absl::StatusOr<pb::FileSystem> MakeShards(const std::string& id, uint32_t replicas,
                                            uint32_t shards);
  absl::StatusOr<bool> Purge(const pb::FileSystem& file_system, uint32_t entries);

  metadata::MetadataClient* const client_;
  const std::shared_ptr<StopSignal> signal_;
  std::optional<GroupChoice> choice_;
  int choices_left_ = 0;
};

}  // namespace openefs::control
