#include "control/records/cluster_settings.h"

#include <utility>

#include "common/assign_or_return.h"
#include "control/records/draft.h"
#include "control/records/system_client.h"
#include "metadata/contract/features.h"
#include "proto/efs.pb.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

absl::Status ChangeSettings(metadata::MetadataClient& client,
                            absl::FunctionRef<void(pb::EfsSettings&)> change) {
  metadata::RecordStore records(&client);
  return Decide(records, [&](Draft& draft) {
    auto settings = draft.Find<pb::EfsSettings>(efs_keys::Settings()).value_or(pb::EfsSettings());
    change(settings);
    draft.Put(efs_keys::Settings(), settings);
    return true;
  });
}

absl::Status StoreModeLimits(metadata::MetadataClient& client, bool by_default, bool never) {
  return ChangeSettings(client, [&](pb::EfsSettings& settings) {
    settings.set_throughput_limits(by_default);
    settings.set_no_mode_limits(never);
  });
}

}  // namespace

absl::Status SetRebuildTime(metadata::MetadataClient& client, uint64_t seconds) {
  pb::Operation operation;
  operation.mutable_set_rebuild_time()->set_rebuild_after_ms(seconds * 1'000);
  const auto set = Execute(client, kSystemGroup, std::move(operation));
  if (metadata::RefusalOf(set.status()) == pb::FS_INVAL) {
    return absl::InvalidArgumentError("--rebuild-after must be from 10s to 366d");
  }
  return set.status();
}

absl::Status SetThroughputLimits(metadata::MetadataClient& client, bool enforced) {
  return StoreModeLimits(client, /*by_default=*/enforced, /*never=*/false);
}

absl::Status DisableModeLimits(metadata::MetadataClient& client) {
  return StoreModeLimits(client, /*by_default=*/false, /*never=*/true);
}

absl::Status SetFileSystemsPerAccount(metadata::MetadataClient& client, uint32_t count) {
  OPENEFS_ASSIGN_OR_RETURN(const bool is_upgraded,
                           HasFeatureVersion(client, metadata::kRulesVolumes));
  if (!is_upgraded)
    return absl::FailedPreconditionError("this setting needs `openefs cluster upgrade` first");
  return ChangeSettings(client,
                        [&](auto& settings) { settings.set_file_systems_per_account(count); });
}

// Also before the upgrade is finalized, so that packing need never begin.
absl::Status SetPackAfter(metadata::MetadataClient& client, uint64_t seconds) {
  return ChangeSettings(client, [&](auto& settings) { settings.set_pack_after_s(seconds); });
}

// Also before the upgrade is finalized, so that no migration need ever begin.
absl::Status SetMigrateAfter(metadata::MetadataClient& client, uint64_t seconds) {
  return ChangeSettings(client, [&](auto& settings) { settings.set_migrate_after_s(seconds); });
}

absl::Status SetDfShowsUsableSpace(metadata::MetadataClient& client, bool shows) {
  return ChangeSettings(client, [&](auto& settings) { settings.set_df_usable_space(shows); });
}

absl::Status SetDefaultsOfNewCluster(metadata::MetadataClient& client) {
  OPENEFS_ASSIGN_OR_RETURN(const metadata::Record first,
                           metadata::RecordStore(&client).Read(efs_keys::FirstFileSystem()));
  return first.revision != 0 ? absl::OkStatus() : SetDfShowsUsableSpace(client, true);
}

}  // namespace openefs::control
