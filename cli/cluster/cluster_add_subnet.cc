// `openefs cluster add-subnet`: gives zones of a running cluster addresses for mount targets.
#include <CLI/CLI.hpp>
#include <memory>
#include <string>
#include <vector>

#include "cli/connection/cluster_connection.h"
#include "cli/host/floating_addresses.h"
#include "cli/input/command.h"
#include "cli/input/zone_ranges.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "control/records/system_client.h"
#include "control/resources/added_subnets.h"

namespace openefs::cli {
namespace {

struct AddSubnetOptions {
  ClusterLocation location;
  std::vector<std::string> subnets;
};

absl::Status AddClusterSubnets(const AddSubnetOptions& options) {
  const auto ranges = ParseZoneRanges(options.subnets);
  if (!ranges.ok()) return ranges.status();
  std::vector<control::ZoneSubnet> subnets;
  for (const SubnetConfig& range : *ranges) subnets.push_back({range.az, range.cidr});
  const absl::StatusOr<ClusterConnection> cluster = ConnectToCluster(options.location);
  if (!cluster.ok()) return cluster.status();
  const auto state = control::GetClusterState(*cluster->client);
  if (!state.ok()) return state.status();
  metadata::RecordStore records(cluster->client.get());
  if (auto added = control::AddSubnets(records, state->map().cluster_id(), subnets); !added.ok())
    return added;
  for (const control::ZoneSubnet& subnet : subnets) {
    SafePrintf("%s has the subnet %s\n", subnet.zone, subnet.cidr);
  }
  return ReportZonesWithoutHolder(*cluster->client, subnets);
}

}  // namespace

void AddClusterAddSubnetCommand(CLI::App& cluster, int* exit_code) {
  auto options = std::make_shared<AddSubnetOptions>();
  CLI::App* add =
      cluster.add_subcommand("add-subnet", "Give zones their address ranges for mount targets");
  AddClusterLocationOptions(*add, &options->location);
  add->add_option("subnet", options->subnets,
                  "ZONE=RANGE, such as az-a=10.0.1.128/25. Nothing else may use the range")
      ->required();
  add->callback([options, exit_code] {
    const absl::Status status = AddClusterSubnets(*options);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
