// `openefs cluster status`: the verdict on a cluster and the facts behind it, as text or JSON.
#include "control/health/status/cluster_status.h"

#include <CLI/CLI.hpp>
#include <boost/json/serialize.hpp>
#include <chrono>
#include <cstdio>
#include <map>
#include <memory>
#include <string>
#include <thread>

#include "cli/cluster/status_text.h"
#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "common/text.h"
#include "control/health/status/observer.h"
#include "host/connection/cluster_connection.h"
#include "host/connection/remote_blobs.h"
#include "host/setup/own_host.h"

namespace openefs::cli {
namespace {

constexpr auto kMeasureRepairFor = std::chrono::seconds(2);

struct StatusOptions {
  ClusterLocation location;
  bool json = false;
};

int RunClusterStatus(const StatusOptions& options) {
  const absl::StatusOr<ClusterConnection> cluster = ConnectToCluster(options.location);
  if (!cluster.ok()) return ReportError(cluster.status());
  std::map<NodeId, std::string> addresses;
  for (const RoleAddress& node : cluster->metadata_nodes) addresses[node.node_id] = node.address;
  control::ClusterObserver observer(cluster->client.get(),
                                    control::MetadataNodes(addresses, cluster->security),
                                    RemoteDataNodes(cluster->security));
  control::Observation seen = observer.Observe(/*await_leader=*/options.json);
  if (seen.backlog.blobs > seen.backlog.blocked && !seen.backlog.more) {
    std::this_thread::sleep_for(kMeasureRepairFor);
    if (!observer.CountBacklog(seen).ok()) seen = observer.Observe();
  }
  seen.own_host = InspectOwnHost(options.location.config, seen);
  if (options.json) {
    boost::json::object status = control::DescribeCluster(observer.metadata(), seen);
    if (seen.error.ok()) status["root_key"] = control::Describe(seen.root_key);
    std::printf("%s\n", EscapeUnprintableInJson(boost::json::serialize(status)).c_str());
  } else {
    PrintClusterStatus(seen);
  }
  std::fflush(stdout);
  return seen.error.ok() ? 0 : ReportError(seen.error);
}

}  // namespace

void AddClusterStatusCommand(CLI::App& cluster, int* exit_code) {
  auto options = std::make_shared<StatusOptions>();
  CLI::App* status = cluster.add_subcommand(
      "status", "Show whether the cluster is healthy and its data safe, and what to do next");
  AddClusterLocationOptions(*status, &options->location);
  status->add_flag("--json", options->json, "One line of JSON, for programs");
  status->callback([options, exit_code] { *exit_code = RunClusterStatus(*options); });
}

}  // namespace openefs::cli
