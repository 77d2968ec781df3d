// `openefs cluster transfer`: another metadata replica leads.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>

#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "cli/output/terminal.h"
#include "host/connection/cluster_connection.h"

namespace openefs::cli {
namespace {

struct TransferOptions {
  ClusterLocation location;
  NodeId to = 0;
  int64_t group = -1;  // all
};

int RunTransfer(const TransferOptions& options) {
  absl::StatusOr<control::ReplicaAdmin> admin = ConnectToReplicas(options.location, &Terminal());
  if (!admin.ok()) return ReportError(admin.status());
  const absl::Status status = admin->Transfer(options.to, [&](GroupId group) {
    return options.group < 0 || options.group == static_cast<int64_t>(group);
  });
  if (!status.ok()) return ReportError(status);
  std::printf("node %u is the leader\n", options.to);
  return 0;
}

}  // namespace

void AddClusterTransferCommand(CLI::App& cluster, int* exit_code) {
  auto options = std::make_shared<TransferOptions>();
  CLI::App* transfer =
      cluster.add_subcommand("transfer", "Transfer Raft leadership of one or all groups to a node");
  AddClusterLocationOptions(*transfer, &options->location);
  transfer->add_option("--to", options->to, "Id of the new leader")->required();
  transfer->add_option("--group", options->group, "Only this group (default: all)");
  transfer->callback([options, exit_code] { *exit_code = RunTransfer(*options); });
}

}  // namespace openefs::cli
