#include "control/replication/replica_homes.h"

#include <string>

#include "control/quotas/default_quota_rules.h"
#include "control/records/draft.h"
#include "proto/efs_keys.h"

namespace openefs::control {

pb::HomeSettings HomeSettingsOf(const pb::EfsFileSystem& file_system) {
  pb::HomeSettings settings;
  settings.set_user_groups(file_system.user_groups());
  if (file_system.has_default_quotas())
    *settings.mutable_default_quotas() = file_system.default_quotas();
  return settings;
}

absl::Status InheritOfferedHomeSettings(metadata::RecordStore& records,
                                        const pb::EfsReplication& replication,
                                        const pb::SyncOffer& offer) {
  if (!offer.has_home_settings()) return absl::OkStatus();
  const pb::HomeSettings& offered = offer.home_settings();
  if (!AreValidDefaultQuotas(offered.default_quotas()))
    return absl::InvalidArgumentError("The peer sent malformed default quotas.");
  const std::string key = efs_keys::FileSystem(replication.account(), replication.file_system());
  return Decide(records, [&](Draft& draft) {
    auto replica = draft.Find<pb::EfsFileSystem>(key);
    if (!replica || !replica->replication_destination()) return false;
    const std::string before = HomeSettingsOf(*replica).SerializeAsString();
    replica->set_user_groups(offered.user_groups());
    if (offered.has_default_quotas() || replica->has_default_quotas())
      *replica->mutable_default_quotas() = offered.default_quotas();
    draft.Put(key, *replica);
    return HomeSettingsOf(*replica).SerializeAsString() != before;
  });
}

}  // namespace openefs::control
