#include "host/connection/find_kms.h"

#include <cstdlib>
#include <memory>

#include "absl/strings/str_cat.h"
#include "common/config/role_config.h"
#include "control/web/outside_kms/outside_kms.h"

namespace openefs {

absl::StatusOr<metadata::KeyServicePtr> FindKms(const ClusterLocation& location) {
  if (!location.config.empty()) {
    const absl::StatusOr<RoleConfig> config = LoadRoleConfig(Role::kControl, location.config);
    if (!config.ok()) return config.status();
    if (!config->kms) return nullptr;
    return std::make_shared<control::OutsideKms>(*config->kms);
  }
  const char* const said = std::getenv("OPENEFS_KMS");
  if (said == nullptr || *said == '\0') return nullptr;
  const absl::StatusOr<KmsSettings> settings = ParseKmsSettings(said);
  if (settings.ok()) return std::make_shared<control::OutsideKms>(*settings);
  return absl::InvalidArgumentError(absl::StrCat("OPENEFS_KMS: ", settings.status().message()));
}

}  // namespace openefs
