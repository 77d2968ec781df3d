// `openefs cluster add-subnet`: gives zones of a running cluster addresses for mount targets.
#include <CLI/CLI.hpp>
#include <memory>
#include <string>
#include <vector>

#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/input/zone_ranges.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "cli/output/terminal.h"
#include "common/return_if_error.h"
#include "host/connection/cluster_connection.h"
#include "host/setup/floating_addresses.h"
#include "host/setup/zone_range_change.h"

namespace openefs::cli {
namespace {

struct AddSubnetOptions {
  ClusterLocation location;
  std::vector<std::string> subnets;
  bool replace = false;
  bool routed = false;
};

absl::Status AddClusterSubnets(const AddSubnetOptions& options) {
  const auto ranges = ParseZoneRanges(options.subnets);
  if (!ranges.ok()) return ranges.status();
  std::vector<control::ZoneSubnet> subnets;
  for (const SubnetConfig& range : *ranges) subnets.push_back({range.az, range.cidr});
  const absl::StatusOr<ClusterConnection> cluster = ConnectToCluster(options.location);
  if (!cluster.ok()) return cluster.status();
  OPENEFS_RETURN_IF_ERROR(ChangeZoneRanges(*cluster->client,
                                           {.subnets = subnets,
                                            .replaces = options.replace,
                                            .moves_mount_targets = options.replace,
                                            .is_routed = options.routed},
                                           Terminal()));
  for (const control::ZoneSubnet& subnet : subnets) {
    SafePrintf("%s has the subnet %s\n", subnet.zone, subnet.cidr);
  }
  WarnOfUnreachableRanges(*cluster->client, Terminal());
  return ReportZonesWithoutHolder(*cluster->client, subnets, Terminal());
}

}  // namespace

void AddClusterAddSubnetCommand(CLI::App& cluster, int* exit_code) {
  auto options = std::make_shared<AddSubnetOptions>();
  CLI::App* add =
      cluster.add_subcommand("add-subnet", "Give zones their address ranges for mount targets");
  AddClusterLocationOptions(*add, &options->location);
  add->add_option("subnet", options->subnets,
                  "ZONE=RANGE, such as az-a=10.0.1.128/25 or az-a=fd00:1::100/120. A zone can have "
                  "one of each family. Nothing else may use the range")
      ->required();
  add->add_flag("--replace", options->replace,
                "Change the zone's range and move its mount targets. Unmount their clients first");
  add->add_flag("--routed", options->routed,
                "A router leads clients to the range: neither warn that it is outside the hosts' "
                "network, nor probe its addresses");
  add->callback([options, exit_code] {
    const absl::Status status = AddClusterSubnets(*options);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
