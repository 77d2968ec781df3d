// `openefs access list`: who may call the API.
#include <CLI/CLI.hpp>
#include <memory>

#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "cli/output/table.h"
#include "control/cluster/keys/access_key_admin.h"
#include "host/connection/cluster_connection.h"

namespace openefs::cli {
namespace {

int RunList(const ClusterLocation& location) {
  const auto cluster = ConnectToCluster(location);
  if (!cluster.ok()) return ReportError(cluster.status());
  metadata::RecordStore records(cluster->client.get());
  const auto keys = control::ListAccessKeys(records);
  if (!keys.ok()) return ReportError(keys.status());
  Table table({"ACCESS KEY", "USER", "ACCOUNT", "MAY DO"});
  for (const pb::EfsAccessKey& key : *keys) {
    const char* may = key.disabled()         ? "nothing"
                      : key.policy().empty() ? "everything"
                                             : "its policy";
    table.Add(
        {key.id(), key.role().empty() ? key.user() : "role/" + key.role(), key.account(), may});
  }
  table.Print();
  return 0;
}

}  // namespace

void AddAccessListCommand(CLI::App& access, int* exit_code) {
  auto location = std::make_shared<ClusterLocation>();
  CLI::App* list = access.add_subcommand("list", "List access keys, without their secrets");
  AddClusterLocationOptions(*list, location.get());
  list->callback([location, exit_code] { *exit_code = RunList(*location); });
}

}  // namespace openefs::cli
