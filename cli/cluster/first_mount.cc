#include "cli/cluster/first_mount.h"

#include <cstdio>

#include "cli/cluster/client_networks.h"
#include "cli/output/notice.h"
#include "common/assign_or_return.h"
#include "common/clock.h"
#include "common/ip_range.h"
#include "control/cluster/placement/growth.h"
#include "control/cluster/placement/placement_view.h"
#include "control/core/records/system_client.h"
#include "control/file_systems/provisioning/first_file_system.h"
#include "host/connection/cluster_connection.h"
#include "host/connection/mount_line.h"
#include "host/setup/addresses.h"
#include "host/setup/probe.h"

namespace openefs::cli {
namespace {

// The first file system is made by a background job, a moment after the last host that it takes.
constexpr int64_t kFirstFileSystemMs = 30'000;
constexpr int64_t kFirstFileSystemPollMs = 300;

// "": it is there; otherwise which hosts are missing for it.
absl::StatusOr<std::string> AwaitFirstFileSystem(metadata::MetadataClient& client,
                                                 const RoleConfig& front_end) {
  metadata::RecordStore records(&client);
  const int64_t deadline_ms = SystemClock::Get()->MonotonicMs() + kFirstFileSystemMs;
  StopSignal pause;
  while (true) {
    OPENEFS_ASSIGN_OR_RETURN(pb::ClusterState state, control::GetClusterState(client));
    OPENEFS_ASSIGN_OR_RETURN(const uint32_t awaited, control::AwaitedHosts(records));
    const bool mountable =
        AskNfs(front_end.nfs_listen.front(), front_end.nfs_port) == NfsAnswer::kServes;
    if (mountable) return std::string();
    // A host that is silent for a moment has joined all the same.
    for (pb::DataNode& node : *state.mutable_map()->mutable_data_nodes()) {
      if (node.status() == pb::NODE_DOWN) node.set_status(pb::NODE_UP);
    }
    const std::string missing = control::MissingHosts(state.map(), awaited);
    if (awaited > 0 && !missing.empty()) return missing;
    if (SystemClock::Get()->MonotonicMs() > deadline_ms) {
      return absl::UnavailableError(
          "all hosts have joined, but there is no file system yet: check that a control node is "
          "running");
    }
    pause.Sleep(kFirstFileSystemPollMs);
  }
}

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
