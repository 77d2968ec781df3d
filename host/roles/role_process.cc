#include "host/roles/role_process.h"

#include <sys/prctl.h>

#include <CLI/CLI.hpp>
#include <optional>
#include <utility>

#include "cli/output/report.h"
#include "common/config/members_file.h"
#include "common/log.h"
#include "common/metrics/metrics_server.h"
#include "common/metrics/readiness.h"
#include "common/upgrade_hold.h"
#include "control/cluster/enrolment/renewal.h"
#include "control/cluster/enrolment/revocation.h"
#include "host/connection/role_security.h"
#include "host/roles/plaintext.h"
#include "host/roles/shutdown.h"

namespace openefs::cli {
namespace {

constexpr int64_t kStartAgainMs = 500;
// Each attempt logs its error, and may read a failing disk.
constexpr int64_t kRetryFailedRoleMs = 10'000;

// Null: there is nothing to renew, or whoever made the certificate does it.
std::unique_ptr<control::CertificateRenewal> Renew(const RoleConfig& config,
                                                   const calls::SecurityPtr& security) {
  if (security == nullptr || !config.certificate_key.empty()) return nullptr;
  return std::make_unique<control::CertificateRenewal>(
      config.certificate, security, AddressesOf(config), [config] { return AddressesOf(config); });
}

absl::Status RunRole(const RoleConfig& config, bool waits, const StartRole& start) {
  SetLogLevel(config.log_level);
  ForbidCoreDumps(config);
  std::unique_ptr<metrics::MetricsServer> metrics;
  if (!config.metrics_listen.empty()) {
    absl::StatusOr<std::unique_ptr<metrics::MetricsServer>> server =
        metrics::StartMetricsServer(config.metrics_listen);
    if (!server.ok()) return server.status();
    metrics = *std::move(server);
  }
  const absl::StatusOr<calls::SecurityPtr> security = LoadRoleSecurity(config);
  if (!security.ok()) return security.status();
  std::optional<control::RevocationSaver> revocations;
  if (*security != nullptr) revocations.emplace(config.certificate, *security);
  while (true) {
    absl::StatusOr<std::unique_ptr<RunningRole>> role = start(config, *security);
    if (waits && absl::IsUnavailable(role.status())) {
      Log(LogLevel::kWarning, "cli.start_waits", {{"why", std::string(role.status().message())}});
      if (ShutdownSignalledWithin(kStartAgainMs)) return absl::OkStatus();
      continue;
    }
    if (!role.ok()) return role.status();
    const auto renewal = Renew(config, *security);
    std::optional<metrics::ReadinessMonitor> readiness;
    if (metrics != nullptr)
      readiness.emplace(RoleName(config.role),
                        std::bind_front(&RunningRole::Readiness, role->get()));
    Log(LogLevel::kInfo, "cli.serving",
        {{"role", RoleName(config.role)}, {"node", config.node_id}});
    WaitForShutdownSignal();
    if (!(*role)->WantsRestart()) return (*role)->Failure();
    Log(LogLevel::kWarning, "cli.restarting", {{"role", RoleName(config.role)}});
  }
}

int LoadAndRun(Role role, const std::string& file, bool waits, const StartRole& start) {
  BlockShutdownSignals();
  absl::StatusOr<RoleConfig> config = LoadRoleConfig(role, file);
  while (waits && absl::IsNotFound(config.status())) {
    if (ShutdownSignalledWithin(kStartAgainMs)) return 0;
    config = LoadRoleConfig(role, file);
  }
  if (!config.ok()) return ReportError(config.status());
  absl::Status status = CheckEncrypts(*config, file);
  if (status.ok() || legacy::AwaitPlaintextCluster(*config))
    status = RunRole(*config, waits, start);
  return status.ok() ? 0 : ReportError(status);
}

}  // namespace

void ForbidCoreDumps(const RoleConfig& config) {
  const bool has_data_keys = config.role == Role::kFrontend && !config.certificate.empty();
  if (has_data_keys || !config.root_key_file.empty()) ::prctl(PR_SET_DUMPABLE, 0);
}

void AddRoleCommand(CLI::App& app, Role role, const std::string& description, StartRole start,
                    int* exit_code) {
  auto file = std::make_shared<std::string>();
  CLI::App* command = app.add_subcommand(RoleName(role), description);
  command->add_option("--config", *file, "Configuration file (docs/operators/configuration.md)")
      ->required();
  const CLI::Option* const waits = command->add_flag("--wait")->description(
      "Wait for that file and for the cluster, instead of exiting");
  auto retries = std::make_shared<bool>(false);
  if (role == Role::kDataNode)
    command->add_flag("--retry", *retries,
                      "Try a disk that does not open again, instead of exiting");
  command->callback([role, file, waits, retries, start = std::move(start), exit_code] {
    WatchUpgradeHold(*file);
    do {
      *exit_code = LoadAndRun(role, *file, waits->count() > 0, start);
    } while (*exit_code != 0 && *retries && !ShutdownSignalledWithin(kRetryFailedRoleMs));
  });
}

std::map<NodeId, std::string> AddressesOf(const RoleConfig& config) {
  std::vector<MetadataNodeConfig> nodes = config.metadata_nodes;
  if (!config.members_file.empty())
    AddRememberedMembers(config.members_file, config.cluster_id, &nodes);
  std::map<NodeId, std::string> addresses;
  for (const auto& node : nodes) addresses[node.id] = node.address;
  return addresses;
}

std::unique_ptr<FollowingClient> ConnectToMetadata(const RoleConfig& config,
                                                   const calls::SecurityPtr& security,
                                                   const metadata::MetadataClientOptions& options) {
  return FollowMetadataMembers(AddressesOf(config), config.cluster_id, security, options,
                               config.members_file);
}

}  // namespace openefs::cli
