// `openefs access delete`: an access key opens nothing any more.
#include <CLI/CLI.hpp>
#include <memory>

#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "control/cluster/keys/access_key_admin.h"
#include "host/connection/cluster_connection.h"

namespace openefs::cli {
namespace {

struct DeleteKeyOptions {
  ClusterLocation location;
  std::string id;
};

int RunDelete(const DeleteKeyOptions& options) {
  const auto cluster = ConnectToCluster(options.location);
  if (!cluster.ok()) return ReportError(cluster.status());
  metadata::RecordStore records(cluster->client.get());
  const absl::Status removed = control::RemoveAccessKey(records, options.id);
  return removed.ok() ? 0 : ReportError(removed);
}

}  // namespace

void AddAccessDeleteCommand(CLI::App& access, int* exit_code) {
  auto options = std::make_shared<DeleteKeyOptions>();
  CLI::App* remove = access.add_subcommand("delete", "Delete an access key");
  remove->add_option("id", options->id, "AKIA...")->required();
  AddClusterLocationOptions(*remove, &options->location);
  remove->callback([options, exit_code] { *exit_code = RunDelete(*options); });
}

}  // namespace openefs::cli
