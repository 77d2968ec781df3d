// `openefs replication list`: all replications, with their lag and progress.
#include <CLI/CLI.hpp>
#include <memory>

#include "cli/input/command.h"
#include "cli/input/efs_command.h"
#include "cli/output/table.h"
#include "cli/replication/sync_progress.h"

namespace openefs::cli {
namespace {

absl::Status RunReplicationList(EfsCalls& calls, const EfsOptions& options) {
  const auto all = calls.List("DescribeReplicationConfigurations", "Replications", {});
  if (!all.ok()) return all.status();
  if (options.json) {
    PrintJson(*all);
    return absl::OkStatus();
  }
  Table table({"SOURCE", "REGION", "DESTINATION", "REGION", "STATUS", "LAG", "DETAIL"});
  for (const boost::json::value& each : *all) {
    const boost::json::value& destination = each.at("Destinations").at(0);
    const std::string lag = TextOf(destination, "TimeSinceLastSync");
    table.Add({TextOf(each, "SourceFileSystemId"), TextOf(each, "SourceFileSystemRegion"),
               TextOf(destination, "FileSystemId"), TextOf(destination, "Region"),
               TextOf(destination, "Status"), lag.empty() ? "-" : lag + " s",
               SyncProgressText(destination)});
  }
  table.Print();
  return absl::OkStatus();
}

}  // namespace

void AddReplicationListCommand(CLI::App& replication, int* exit_code) {
  auto options = std::make_shared<EfsOptions>();
  CLI::App* list =
      replication.add_subcommand("list", "List replications with their lag and progress");
  AddEfsOptions(*list, options.get());
  AddAccountOption(*list, options.get());
  list->callback([options, exit_code] {
    *exit_code = RunEfsCommand(
        *options, [&](EfsCalls& calls) { return RunReplicationList(calls, *options); });
  });
}

}  // namespace openefs::cli
