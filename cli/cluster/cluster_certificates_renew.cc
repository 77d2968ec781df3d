// `openefs cluster certificates renew`: a new certificate for a role whose configuration is written
// by hand, or whose old one has ended.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "cli/input/command.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "common/calls/grpc_status.h"
#include "control/cluster/enrolment/renewal.h"
#include "host/connection/role_certificate.h"
#include "host/connection/role_security.h"
#include "host/roles/role_process.h"

namespace openefs::cli {
namespace {

struct RenewOptions {
  std::string role;
  std::string config;
  std::string root_key_file;
};

// A certificate that is still good is enough to get the next one.
absl::Status AskCluster(const RoleConfig& config) {
  const absl::StatusOr<calls::SecurityPtr> security = LoadRoleSecurity(config);
  if (!security.ok()) return security.status();
  return control::RenewCertificate(
      config.certificate, *security,
      control::PresentMembers(*security, AddressesOf(config), std::make_shared<StopSignal>()));
}

absl::Status Renew(const RenewOptions& options) {
  const std::optional<Role> role = FindRole(options.role);
  if (!role) return absl::InvalidArgumentError("\"" + options.role + "\" is not a role");
  absl::StatusOr<RoleConfig> config = LoadRoleConfig(*role, options.config);
  if (!config.ok()) return config.status();
  if (config->certificate.empty()) {
    return absl::FailedPreconditionError(
        options.config + ": add certificate and cluster_ca, the files that shall be written");
  }
  if (!config->certificate_key.empty()) {
    return absl::FailedPreconditionError(
        options.config + ": a certificate with a certificate_key is renewed by whoever made it");
  }
  if (options.root_key_file.empty()) {
    const absl::Status asked = AskCluster(*config);
    if (asked.ok()) {
      SafePrintf("wrote %s\n", config->certificate);
      return asked;
    }
    // A certificate from the root key would name the same node, and be refused too.
    if (calls::IsRevokedCertificate(asked)) return asked;
    if (config->root_key_file.empty()) {
      return absl::FailedPreconditionError(absl::StrCat(
          asked.message(), "; with --root-key-file the certificate is made without the cluster"));
    }
  }
  const std::string& root_key =
      options.root_key_file.empty() ? config->root_key_file : options.root_key_file;
  if (absl::Status made = MakeFirstCertificates(root_key, options.config, &*config); !made.ok()) {
    return made;
  }
  SafePrintf("wrote %s and %s\n", config->certificate, config->cluster_ca);
  return absl::OkStatus();
}

}  // namespace

void AddClusterCertificatesRenewCommand(CLI::App& certificates, int* exit_code) {
  auto options = std::make_shared<RenewOptions>();
  CLI::App* renew = certificates.add_subcommand(
      "renew", "Renew a role's certificate. The role reloads it within seconds");
  renew->add_option("role", options->role, "metadata, datanode, frontend or control")->required();
  renew->add_option("--config", options->config, "Configuration of the role")->required();
  renew->add_option("--root-key-file", options->root_key_file,
                    "Sign locally with this root key instead of asking the cluster");
  renew->callback([options, exit_code] {
    const absl::Status status = Renew(*options);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
