// What `openefs cluster init` makes of its options and of the roles that the host has. It looks at
// the host's disks, addresses and ports, and writes nothing.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "common/config/role_config.h"
#include "common/random.h"
#include "control/core/resources/network.h"
#include "control/file_systems/provisioning/first_file_system.h"
#include "host/connection/remarks.h"
#include "host/setup/earlier_host.h"
#include "host/setup/host_roles.h"

namespace openefs {

struct InitOptions {
  HostOptions host;
  std::vector<SubnetConfig> subnets;
  std::vector<std::string> client_networks;
  std::string region = RoleConfig().region;
  uint32_t hosts = control::kFewestHosts;
  int64_t lease_seconds = 60;
  int64_t token_hours = 24;
  bool keep_root_key = false;
};

struct InitPlan {
  // With what an earlier run has settled in place of the defaults.
  InitOptions options;
  // In the order in which they start. Those that are not written lack only their certificates.
  std::vector<HostRole> roles;
  EarlierHost earlier;  // whose disks the roles take over
};

// `roles` are those that are written. `random` makes the id of a new cluster. Errors are one line.
absl::StatusOr<InitPlan> PlanInit(InitOptions options, std::vector<HostRole> roles,
                                  RandomSource& random, Remarks& remarks);

std::vector<control::ZoneSubnet> AsZoneSubnets(const std::vector<SubnetConfig>& subnets);

// Those of `wanted` that the cluster must be told. The host's control node, which may be null,
// publishes those of its configuration by itself, unless the zone has got another one since. Pure.
std::vector<control::ZoneSubnet> RangesToAdd(const std::vector<SubnetConfig>& wanted,
                                             const control::Network& network,
                                             const HostRole* control_node);

}  // namespace openefs
