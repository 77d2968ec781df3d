// `openefs cluster certificates revoke`: locks a stolen host out, even while it runs.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "cli/cluster/host_survey.h"
#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/input/confirm.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "common/log.h"

namespace openefs::cli {
namespace {

struct RevokeCertificatesOptions {
  ClusterLocation location;
  std::string host;
  std::vector<std::string> nodes;
  bool accept_one_zone_loss = false;
  bool yes = false;
};

absl::StatusOr<control::Inventory> SelectNodesToRevoke(const RevokeCertificatesOptions& options,
                                                       const control::Inventory& all) {
  if (options.nodes.empty()) return control::SelectHost(all, options.host);
  control::Inventory selected;
  for (const std::string& text : options.nodes) {
    const absl::StatusOr<calls::NodeName> node = calls::ParseNodeName(text);
    if (!node.ok()) return node.status();
    selected[*node] = all.contains(*node) ? all.at(*node) : control::InventoryEntry();
  }
  return selected;
}

void ExplainRemainingExposure(const calls::NodeNames& nodes) {
  if (std::ranges::any_of(nodes, NeedsRootKey, &calls::NodeName::first)) {
    SafePrintf(
        "WARNING: metadata and control hosts have the root key. A thief can use it to decrypt the "
        "stolen "
        "disks and to issue new certificates. Rotate the root key and replace the CA "
        "(docs/operators/keys.md).\n");
  }
  if (std::ranges::count(nodes, Role::kFrontend, &calls::NodeName::first) > 0) {
    SafePrintf(
        "WARNING: a front-end could fetch data keys, and certificates that NFS clients trust. "
        "These "
        "stay usable (docs/operators/keys.md).\n");
  }
}

absl::Status RevokeCertificates(const RevokeCertificatesOptions& options) {
  if (options.host.empty() && options.nodes.empty()) {
    return absl::InvalidArgumentError(
        "name a host or --node; `openefs cluster certificates list` shows them");
  }
  absl::StatusOr<HostSurvey> survey = SurveyHosts(options.location);
  if (!survey.ok()) return survey.status();
  if (!survey->CanRevoke()) {
    return absl::FailedPreconditionError(
        "this cluster uses plaintext connections, so it has no certificates to revoke");
  }
  const absl::StatusOr<control::Inventory> selected = SelectNodesToRevoke(options, survey->nodes);
  if (!selected.ok()) return selected.status();
  const calls::NodeNames nodes = control::NamesOf(*selected);
  if (auto safe = CheckDispensable(*survey, nodes, options.accept_one_zone_loss); !safe.ok())
    return safe;
  if (options.nodes.empty()) NoteUnregisteredRoles(*selected);
  if (!options.yes) {
    PrintNodes(*survey, *selected);
    SafePrintf("These nodes will be locked out permanently.\n");
    if (absl::Status confirmed = ConfirmByTyping("revoke"); !confirmed.ok()) return confirmed;
    // Other nodes may have failed while the prompt was open.
    const absl::StatusOr<HostSurvey> now = SurveyHosts(options.location);
    if (!now.ok()) return now.status();
    if (auto safe = CheckDispensable(*now, nodes, options.accept_one_zone_loss); !safe.ok())
      return safe;
  }
  if (absl::Status revoked = RevokeAndAwait(*survey, nodes); !revoked.ok()) return revoked;
  ExplainRemainingExposure(nodes);
  if (options.nodes.empty()) SafePrintf("Next: openefs cluster replace-host %s\n", options.host);
  return absl::OkStatus();
}

}  // namespace

void AddClusterCertificatesRevokeCommand(CLI::App& certificates, int* exit_code) {
  auto options = std::make_shared<RevokeCertificatesOptions>();
  CLI::App* revoke = certificates.add_subcommand(
      "revoke", "Permanently lock out a stolen host. This does not protect a stolen root key");
  AddClusterLocationOptions(*revoke, &options->location);
  CLI::Option* host = revoke->add_option("host", options->host, "Name or address of the host");
  revoke
      ->add_option("--node", options->nodes,
                   "Single nodes instead of a host: ROLE/ID, such as frontend/3")
      ->excludes(host);
  revoke->add_flag("--accept-one-zone-loss", options->accept_one_zone_loss,
                   "Continue even if One Zone data becomes unreadable");
  revoke->add_flag("--yes", options->yes, "Do not ask for confirmation");
  revoke->callback([options, exit_code] {
    SetLogLevel(LogLevel::kError);
    const absl::Status status = RevokeCertificates(*options);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
