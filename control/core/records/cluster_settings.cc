#include "control/core/records/cluster_settings.h"

#include <utility>

#include "common/assign_or_return.h"
#include "control/core/records/system_client.h"
#include "control/core/records/typed_records.h"
#include "proto/efs.pb.h"
#include "proto/efs_keys.h"

namespace openefs::control {

absl::Status SetRebuildTime(metadata::MetadataClient& client, uint64_t seconds) {
  pb::Operation operation;
  operation.mutable_set_rebuild_time()->set_rebuild_after_ms(seconds * 1'000);
  const auto set = Execute(client, kSystemGroup, std::move(operation));
  if (metadata::RefusalOf(set.status()) == pb::FS_INVAL) {
    return absl::InvalidArgumentError("--rebuild-after must be from 10s to 366d");
  }
  return set.status();
}

void ChangeSettings(Draft& draft, const SettingChanges& changes) {
  if (changes == SettingChanges()) return;
  auto settings = draft.Find<pb::EfsSettings>(efs_keys::Settings()).value_or(pb::EfsSettings());
  if (changes.mode_limits) {
    settings.set_throughput_limits(changes.mode_limits == SettingChanges::ModeLimits::kOn);
    settings.set_no_mode_limits(changes.mode_limits == SettingChanges::ModeLimits::kNever);
  }
  if (changes.file_systems_per_account)
    settings.set_file_systems_per_account(*changes.file_systems_per_account);
  if (changes.pack_after_s) settings.set_pack_after_s(*changes.pack_after_s);
  if (changes.migrate_after_s) settings.set_migrate_after_s(*changes.migrate_after_s);
  if (changes.df_usable_space) settings.set_df_usable_space(*changes.df_usable_space);
  draft.Put(efs_keys::Settings(), settings);
}

absl::Status ChangeSettings(metadata::MetadataClient& client, const SettingChanges& changes) {
  metadata::RecordStore records(&client);
  return DecideOrFail(records, [&](Draft& draft) {
    ChangeSettings(draft, changes);
    return absl::OkStatus();
  });
}

absl::Status SetDefaultsOfNewCluster(metadata::MetadataClient& client) {
  OPENEFS_ASSIGN_OR_RETURN(const metadata::Record first,
                           metadata::RecordStore(&client).Read(efs_keys::FirstFileSystem()));
  return first.revision != 0 ? absl::OkStatus() : ChangeSettings(client, {.df_usable_space = true});
}

}  // namespace openefs::control
