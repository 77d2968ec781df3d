// `openefs cluster token revoke`: ends a token before its time.
#include <CLI/CLI.hpp>
#include <memory>
#include <string>

#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "control/cluster/enrolment/join_tokens.h"
#include "host/connection/cluster_connection.h"

namespace openefs::cli {
namespace {

int RunTokenRevoke(const ClusterLocation& location, const std::string& id) {
  const auto cluster = ConnectToCluster(location);
  if (!cluster.ok()) return ReportError(cluster.status());
  const absl::Status revoked = control::RevokeJoinToken(*cluster->client, id);
  return revoked.ok() ? 0 : ReportError(revoked);
}

}  // namespace

void AddClusterTokenRevokeCommand(CLI::App& token, int* exit_code) {
  auto location = std::make_shared<ClusterLocation>();
  auto id = std::make_shared<std::string>();
  CLI::App* revoke =
      token.add_subcommand("revoke", "Revoke a join token. Hosts that have joined stay");
  AddClusterLocationOptions(*revoke, location.get());
  revoke->add_option("id", *id, "Token id from `openefs cluster token list`")->required();
  revoke->callback([location, id, exit_code] { *exit_code = RunTokenRevoke(*location, *id); });
}

}  // namespace openefs::cli
