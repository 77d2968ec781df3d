#include "control/cluster/groups/follow_clients.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/ids.h"
#include "common/log.h"
#include "common/return_if_error.h"
#include "control/cluster/groups/migration.h"
#include "control/core/records/meters.h"
#include "control/core/records/typed_records.h"
#include "proto/efs.pb.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

constexpr uint64_t kDefaultMigrateAfterS = 300;
// A migration copies every row, and leases are suspended meanwhile. Larger file systems move only
// by an operator's command.
constexpr int64_t kMaxMovedInodes = 1'000'000;
constexpr int64_t kMaxMovedBytes = int64_t{1} << 40;

// 0: never.
absl::StatusOr<int64_t> ReadMigrateAfterMs(JobContext& context) {
  metadata::RecordStore records(&context.metadata, context.signal);
  const auto settings = ReadTyped<pb::EfsSettings>(records, efs_keys::Settings());
  if (!settings.ok() && !absl::IsNotFound(settings.status())) return settings.status();
  const bool is_set = settings.ok() && settings->has_migrate_after_s();
  return static_cast<int64_t>(is_set ? settings->migrate_after_s() : kDefaultMigrateAfterS) * 1'000;
}

absl::Status CheckIsSmall(JobContext& context, FileSystemId fs_id) {
  const auto meters = ReadMeters(context.metadata, {fs_id}, 0, context.signal);
  if (!meters.contains(fs_id)) return absl::UnavailableError("its group did not report its size");
  const pb::UsageRecord& usage = meters.at(fs_id).usage();
  if (usage.inodes() <= kMaxMovedInodes && usage.bytes() + usage.snapshot_bytes() <= kMaxMovedBytes)
    return absl::OkStatus();
  return absl::FailedPreconditionError("it is too large to migrate automatically");
}

// An unfinished copy would hold its space, and keep all other migrations waiting.
absl::Status GiveUpCopiesWithoutRoom(JobContext& context, const GroupLayout& layout) {
  for (const pb::FileSystem& fs : context.cluster->file_systems()) {
    if (!fs.has_migration() || fs.migration().step() != pb::Migration::COPYING) continue;
    const auto leader = layout.nodes.find(layout.groups.at(fs.migration().to()).leader);
    if (leader == layout.nodes.end() || !leader->second.low_space) continue;
    const std::string why = absl::StrCat("metadata node ", leader->first, " is low on space");
    OPENEFS_RETURN_IF_ERROR(GiveUpMigration(context.metadata, fs, why).status());
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<uint32_t> FollowClients(JobContext& context, const GroupLayout& layout,
                                       uint64_t cluster_ms, FileSystemAffinity& affinity) {
  OPENEFS_RETURN_IF_ERROR(GiveUpCopiesWithoutRoom(context, layout));
  if (!affinity.HasMisplaced()) return 0;
  OPENEFS_ASSIGN_OR_RETURN(const int64_t after_ms, ReadMigrateAfterMs(context));
  if (after_ms == 0) return 0;
  const auto move = affinity.Choose(layout, *context.cluster, after_ms, cluster_ms);
  if (!move.has_value()) return 0;

  absl::Status begun = CheckIsSmall(context, move->fs_id);
  const bool lacks_group = begun.ok() && move->to == 0;
  affinity.Postpone(move->fs_id, after_ms, lacks_group ? FileSystemAffinity::kPauseMs : after_ms);
  if (lacks_group) begun = absl::FailedPreconditionError("it waits for an idle or a new group");
  if (begun.ok()) begun = BeginMigration(context.metadata, move->fs_id, move->to).status();
  const auto fs =
      std::ranges::find(context.cluster->file_systems(), move->fs_id, &pb::FileSystem::fs_id);
  Log(LogLevel::kInfo, "control.file_system_follows_clients",
      {{"file_system", fs->name()},
       {"client_zone", move->zone},
       {"to", move->to},
       {"outcome", begun.ok() ? "begun" : std::string(begun.message())}});
  return lacks_group ? move->replicas : 0;
}

}  // namespace openefs::control
