#include "control/file_systems/provisioning/namespaces.h"

#include <algorithm>

#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "common/shards.h"
#include "control/cluster/groups/shard_plan.h"
#include "control/core/records/system_client.h"
#include "control/file_systems/quotas/quota_tags.h"
#include "metadata/client/cluster_changes.h"
#include "metadata/client/execute.h"
#include "metadata/client/record_store.h"
#include "metadata/client/shards/settlement.h"
#include "proto/efs.pb.h"

namespace openefs::control {
namespace {

// Entries of one file system's purge in a round. Each removes a thousand files or so; others that
// wait have their turn after them.
constexpr uint32_t kPurgesInRound = 16;
constexpr int64_t kFormatPatienceMs = 20'000;

pb::Operation FormatOperation(FileSystemId fs, std::optional<uint32_t> root_mode) {
  pb::Operation format;
  format.mutable_format_file_system()->set_fs_id(fs);
  if (root_mode.has_value()) format.mutable_format_file_system()->set_root_mode(*root_mode);
  return format;
}

}  // namespace

absl::Status Namespaces::RefreshState() {
  OPENEFS_ASSIGN_OR_RETURN(pb::OperationResult got,
                           Execute(*client_, kSystemGroup,
                                   metadata::GetClusterChanges(state_.get()), {.signal = signal_}));
  state_ = metadata::ApplyClusterChanges(state_, std::move(*got.mutable_cluster_state()));
  return absl::OkStatus();
}

absl::StatusOr<pb::OperationResult> Namespaces::Ask(GroupId group, pb::Operation asked) {
  auto result = metadata::Execute(*client_, group, std::move(asked),
                                  {.signal = signal_, .accepted = pb::FS_EXIST});
  if (result.ok()) return result;
  return metadata::ExplainRefusal(result.status(), [](pb::FsError error) {
    return absl::InternalError("refused: " + pb::FsError_Name(error));
  });
}

// True: nothing is left of it.
absl::StatusOr<bool> Namespaces::Purge(const pb::FileSystem& file_system, uint32_t entries) {
  for (uint32_t i = 0; i < entries; ++i) {
    pb::Operation purge;
    purge.mutable_purge_file_system()->set_fs_id(file_system.fs_id());
    const auto purged = Ask(file_system.groups(0), std::move(purge));
    if (!purged.ok()) return purged.status();
    if (!purged->purge().more()) return true;
  }
  return false;
}

absl::StatusOr<bool> Namespaces::Remove(const std::string& id) {
  OPENEFS_RETURN_IF_ERROR(RefreshState());
  const auto& all = state_->file_systems();
  const auto found =
      std::find_if(all.begin(), all.end(), [&](const auto& each) { return each.name() == id; });
  if (found == all.end()) return true;
  bool is_empty = true;
  for (const pb::FileSystem& shard : all) {
    if (WholeFileSystem(shard.fs_id()) != found->fs_id()) continue;
    if (shard.has_migration()) return false;  // a later round finds it in one group
    const auto purged = Purge(shard, is_empty ? kPurgesInRound : 1);
    if (!purged.ok()) return purged;
    is_empty &= *purged;
  }
  if (!is_empty) return false;
  pb::Operation remove;
  remove.mutable_remove_file_system()->set_fs_id(found->fs_id());
  const auto removed = Ask(kSystemGroup, std::move(remove));
  if (!removed.ok()) return removed.status();
  return true;
}

// The state is large where file systems are many, so it serves for several.
absl::StatusOr<GroupId> Namespaces::ChooseGroup(uint32_t replicas) {
  constexpr int kChoicesOfState = 16;
  if (choices_left_ == 0) {
    OPENEFS_RETURN_IF_ERROR(RefreshState());
    choice_.emplace(*state_);
    choices_left_ = kChoicesOfState;
  }
  --choices_left_;
  return choice_->Take(replicas);
}

absl::StatusOr<pb::FileSystem> Namespaces::MakeShards(const std::string& id, uint32_t replicas,
                                                      uint32_t shards,
                                                      std::optional<uint32_t> root_mode) {
  OPENEFS_RETURN_IF_ERROR(RefreshState());
  const auto groups = PlaceShards(*state_, shards, replicas);
  if (!groups.ok()) return groups.status();
  pb::Operation operation;
  operation.mutable_create_shards()->set_name(id);
  operation.mutable_create_shards()->mutable_groups()->Assign(groups->begin(), groups->end());
  const auto created = Ask(kSystemGroup, operation);
  if (!created.ok()) return created.status();
  std::vector<pb::SegmentRequest> formats;
  for (uint32_t number = 0; number < shards; ++number) {
    const FileSystemId shard = ShardId(created->file_system().fs_id(), number);
    formats.push_back(metadata::SegmentFor(shard, FormatOperation(shard, root_mode)));
  }
  for (const auto& formatted : ExecuteEach(*client_, std::move(formats),
                                           {.signal = signal_, .timeout_ms = kFormatPatienceMs})) {
    if (!formatted.ok()) return formatted.status();
  }
  return created->file_system();
}

// Both steps find what an earlier try has made.
absl::StatusOr<pb::FileSystem> Namespaces::Make(const std::string& id, uint32_t replicas,
                                                uint32_t shards,
                                                std::optional<uint32_t> root_mode) {
  if (shards > 1) return MakeShards(id, replicas, shards, root_mode);
  const absl::StatusOr<GroupId> group = ChooseGroup(replicas);
  if (!group.ok()) return group.status();
  pb::Operation create;
  create.mutable_create_file_system()->set_name(id);
  create.mutable_create_file_system()->add_groups(*group);
  auto created = Ask(kSystemGroup, std::move(create));
  if (!created.ok()) return created.status();
  pb::FileSystem file_system = std::move(*created->mutable_file_system());
  auto formatted = Ask(file_system.groups(0), FormatOperation(file_system.fs_id(), root_mode));
  if (!formatted.ok()) return formatted.status();
  return file_system;
}

absl::StatusOr<pb::FileSystem> Namespaces::Complete(const std::string& key, const std::string& id,
                                                    uint32_t replicas, uint32_t shards,
                                                    std::optional<uint32_t> root_mode) {
  const auto made = Make(id, replicas, shards, root_mode);
  if (!made.ok()) return made.status();
  metadata::RecordStore records(client_, signal_);
  while (true) {
    const auto record = records.Read(key);
    if (!record.ok()) return record.status();
    pb::EfsFileSystem file_system;
    if (!file_system.ParseFromString(record->value)) return absl::DataLossError(key);
    // Another process deletes it, or has done so, and may not have seen this namespace any more.
    if (record->revision == 0 || file_system.state() == pb::EFS_DELETING) {
      const auto removed = Remove(id);
      return removed.ok() ? made : removed.status();
    }
    if (!file_system.origin().failure().empty()) return made;
    file_system.set_fs_id(made->fs_id());
    if (!file_system.restoring() && file_system.state() != pb::EFS_AVAILABLE) {
      OPENEFS_ASSIGN_OR_RETURN(const bool has_quota,
                               EnforceQuotaTags(*client_, signal_, file_system));
      if (!has_quota) return absl::UnavailableError("its quota is not active yet");
    }
    file_system.set_state(file_system.restoring() ? pb::EFS_CREATING : pb::EFS_AVAILABLE);
    metadata::RecordChange change;
    change.Replace(*record, file_system.SerializeAsString());
    const auto changed = records.Change(change);
    if (!changed.ok()) return changed.status();
    if (*changed) return made;
  }
}

}  // namespace openefs::control
