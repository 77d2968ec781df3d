#include "cli/cluster/first_mount.h"

#include <cstdio>

#include "cli/cluster/client_networks.h"
#include "cli/output/notice.h"
#include "common/assign_or_return.h"
#include "common/ip_range.h"
#include "control/cluster/placement/growth.h"
#include "control/cluster/placement/placement_view.h"
#include "control/core/records/system_client.h"
#include "host/connection/cluster_connection.h"
#include "host/connection/mount_line.h"
#include "host/membership/await_first_file_system.h"
#include "host/setup/addresses.h"

namespace openefs::cli {
namespace {

void PrintGrowthNotice(const pb::ClusterMap& map) {
  if (!control::NeedsFirstHost(map)) return;
  PrintNotice(control::HasThreeZones(map, Pool())
                  ? "The cluster now spreads over three zones. It needs its first host until "
                    "`openefs cluster status` calls the data safe."
                  : "All data is on the first host, and does not survive its loss. "
                    "It spreads once three zones have hosts; to add one: openefs "
                    "cluster token create");
}

bool ServesOnlyIpv6(const RoleConfig& front_end) {
  const std::string bound = BoundHost(front_end);
  const std::vector<std::string> own = bound == "::" ? OutsideAddresses() : std::vector{bound};
  return !own.empty() && FamilyOf(own.front()) == IpFamily::kIpv6;
}

}  // namespace

void PrintHowToStart(const std::string& config_dir) {
  PrintNotice("wrote the configuration in " + config_dir +
              "; without --no-start the same command starts the roles");
}

absl::Status PrintFirstMount(const std::string& config_dir, const HostRole& front_end) {
  if (front_end.config.tunnel_only) return absl::OkStatus();
  OPENEFS_ASSIGN_OR_RETURN(const ClusterConnection cluster,
                           ConnectToCluster({.config = SpeakerConfig(config_dir, front_end)}));
  const RoleConfig& config = front_end.config;
  OPENEFS_ASSIGN_OR_RETURN(const std::string missing,
                           AwaitFirstFileSystem(*cluster.client, config));
  if (!missing.empty()) {
    std::printf("the first file system waits for %s\n", missing.c_str());
    return absl::OkStatus();
  }
  OPENEFS_ASSIGN_OR_RETURN(const pb::ClusterState state, control::GetClusterState(*cluster.client));
  std::printf("%s\n", MountLine(AdvertisedHost(config), config.nfs_port, /*tls=*/false, "first",
                                ServesOnlyIpv6(config))
                          .c_str());
  PrintGrowthNotice(state.map());
  PrintClientNetworksNotice(*cluster.client);
  return absl::OkStatus();
}

}  // namespace openefs::cli
