#include "host/setup/own_host.h"

#include <algorithm>
#include <vector>

#include "common/host_port.h"
#include "common/name_cache.h"
#include "common/paths.h"
#include "host/connection/cluster_connection.h"
#include "host/setup/addresses.h"
#include "host/setup/host_roles.h"
#include "host/setup/start_roles.h"
#include "host/setup/units.h"

namespace openefs {

control::Observation::OwnHost InspectOwnHost(const std::string& config,
                                             const control::Observation& seen) {
  HostOptions options;
  options.config_dir = HostConfigDirectory();
  if (!LiesIn(config, options.config_dir)) return {};
  const auto roles = ReadHostRoles(options.config_dir).value_or(std::vector<HostRole>());
  // A workstation may have a copy of a host's configuration, but it has none of its stores.
  const auto stores = std::ranges::find_if(
      roles, [](const HostRole& role) { return VolumeIdOf(role.config.data_dir) != 0; });
  control::Observation::OwnHost own;
  const std::string bound = stores == roles.end() ? "" : BoundHost(stores->config);
  if (IsNumericAddress(bound) && !HasLocalAddress(bound)) {
    own.lost_address = bound;
    // A host that is known by a name keeps it, and needs --bind.
    if (AdvertisedHost(stores->config) == bound) own.new_address = FindOwnAddress("").value_or("");
  }
  const HostRole* const metadata = FindHostRole(roles, Role::kMetadata);
  own.has_stopped_metadata = !seen.error.ok() && metadata != nullptr && UnitsAreMeant(options) &&
                             StateOf(metadata->Unit()) == UnitState::kStopped;
  return own;
}

}  // namespace openefs
