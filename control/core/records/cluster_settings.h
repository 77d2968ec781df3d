// Settings that hold for a whole cluster, at once. Calls block; errors are one line.
#pragma once

#include <cstdint>
#include <optional>

#include "absl/status/status.h"
#include "control/core/records/draft.h"
#include "metadata/client/metadata_client.h"

namespace openefs::control {

// How long a node may be silent before what it had is rebuilt on others. INVALID_ARGUMENT: it is
// not from 10 s to 366 days.
absl::Status SetRebuildTime(metadata::MetadataClient& client, uint64_t seconds);

// What is unset stays as it is.
struct SettingChanges {
  enum class ModeLimits { kOff, kOn, kNever };
  // Whether file systems without a setting of their own get only what their throughput mode
  // permits. kNever: no file system is limited by its mode.
  std::optional<ModeLimits> mode_limits = {};
  // Overrides `api_limits.file_systems` of all API servers, unless it is 0.
  std::optional<uint32_t> file_systems_per_account = {};
  // For how long a small file must be unused before it is packed. 0: none is packed.
  std::optional<uint64_t> pack_after_s = {};
  // For how long a file system must be used from another zone than its leader's before it migrates
  // to a group that is led there. 0: it never does.
  std::optional<uint64_t> migrate_after_s = {};
  // Whether `df` shows how much fits on the disks, or EFS's 8 EiB.
  std::optional<bool> df_usable_space = {};

  bool operator==(const SettingChanges&) const = default;
};

absl::Status ChangeSettings(metadata::MetadataClient& client, const SettingChanges& changes);
// As a part of a larger change.
void ChangeSettings(Draft& draft, const SettingChanges& changes);

// Those that differ from an upgraded cluster's. It does nothing once there is a first file system.
absl::Status SetDefaultsOfNewCluster(metadata::MetadataClient& client);

}  // namespace openefs::control
