// `openefs fs ca`: the certificate that clients need to trust front-ends and API servers.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>

#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "host/connection/cluster_connection.h"
#include "host/connection/find_root_key.h"
#include "metadata/secrets/cluster_authority.h"

namespace openefs::cli {
namespace {

int RunFsCa(const ClusterLocation& location) {
  absl::StatusOr<ClusterConnection> cluster = ConnectToCluster(location);
  if (!cluster.ok()) return ReportError(cluster.status());
  metadata::RecordStore records(cluster->client.get());
  const absl::StatusOr<RootKeyPtr> root_key = FindRootKey(location, records);
  if (!root_key.ok()) return ReportError(root_key.status());
  const absl::StatusOr<tls::Credential> authority =
      metadata::ClusterAuthority(records, root_key->get());
  if (!authority.ok()) return ReportError(authority.status());
  std::printf("%s", authority->certificate.c_str());
  return 0;
}

}  // namespace

void AddFsCaCommand(CLI::App& fs, int* exit_code) {
  auto location = std::make_shared<ClusterLocation>();
  CLI::App* ca = fs.add_subcommand(
      "ca", "Print the CA certificate (PEM) with which clients verify front-ends and API servers");
  AddClusterLocationOptions(*ca, location.get());
  ca->callback([location, exit_code] { *exit_code = RunFsCa(*location); });
}

}  // namespace openefs::cli
