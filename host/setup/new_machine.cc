#include "host/setup/new_machine.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/return_if_error.h"
#include "host/setup/drop_in.h"
#include "host/setup/earlier_host.h"
#include "host/setup/file_owners.h"
#include "host/setup/start_roles.h"
#include "host/setup/units.h"

namespace openefs {

absl::Status CheckMetadataHasCome(const HostOptions& options, const std::vector<HostRole>& roles) {
  const HostRole* const metadata = FindHostRole(roles, Role::kMetadata);
  const auto is_set_up = [](const HostRole& role) { return StartsAtBoot(role.Unit()); };
  if (options.no_start || !UnitsAreMeant(options) || metadata == nullptr ||
      HoldsNode(metadata->config.data_dir) || std::ranges::any_of(roles, is_set_up))
    return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      metadata->config.data_dir,
      " holds no metadata: mount its disk, or copy it from the old machine",
      metadata->config.mirror_dir.empty()
          ? ""
          : ". If it is lost, run `openefs cluster recover`, and then repeat this command"));
}

absl::Status SetUpMachine(const HostOptions& options, const std::vector<HostRole>& roles) {
  if (!UnitsAreMeant(options)) return absl::OkStatus();
  OPENEFS_RETURN_IF_ERROR(GiveConfigurationToRoles(options.config_dir, roles));
  OPENEFS_RETURN_IF_ERROR(GiveDisksToRoles(roles));
  std::vector<std::string> units;
  for (const HostRole& role : roles) {
    OPENEFS_RETURN_IF_ERROR(WriteDropIn(options, role));
    units.push_back(role.Unit());
  }
  return EnableUnitsAtBoot(units);
}

}  // namespace openefs
