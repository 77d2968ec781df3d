#include "control/file_systems/replication/replica_homes.h"

#include <string>

#include "proto/efs_keys.h"

namespace openefs::control {

pb::HomeSettings HomeSettingsOf(const pb::EfsFileSystem& file_system) {
  pb::HomeSettings settings;
  settings.set_user_groups(file_system.user_groups());
  if (file_system.has_default_quotas())
    *settings.mutable_default_quotas() = file_system.default_quotas();
  return settings;
}

void InheritHomeSettings(Draft& draft, const pb::EfsReplication& replication,
                         const pb::HomeSettings& offered) {
  const std::string key = efs_keys::FileSystem(replication.account(), replication.file_system());
  auto replica = draft.Find<pb::EfsFileSystem>(key);
  if (!replica) return;
  const std::string before = HomeSettingsOf(*replica).SerializeAsString();
  replica->set_user_groups(offered.user_groups());
  if (offered.has_default_quotas() || replica->has_default_quotas())
    *replica->mutable_default_quotas() = offered.default_quotas();
  if (HomeSettingsOf(*replica).SerializeAsString() != before) draft.Put(key, *replica);
}

}  // namespace openefs::control
