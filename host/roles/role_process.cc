#include "host/roles/role_process.h"

#include <sys/prctl.h>

#include <chrono>
#include <cstdlib>
#include <future>
#include <optional>
#include <utility>

#include "common/assign_or_return.h"
#include "common/config/members_file.h"
#include "common/log.h"
#include "common/metrics/metrics_server.h"
#include "common/metrics/readiness.h"
#include "common/return_if_error.h"
#include "control/cluster/enrolment/renewal.h"
#include "control/cluster/enrolment/revocation.h"
#include "host/connection/role_security.h"
#include "host/roles/control_node_role.h"
#include "host/roles/data_node_role.h"
#include "host/roles/front_end_role.h"
#include "host/roles/metadata_role.h"
#include "host/roles/shutdown.h"

namespace openefs {
namespace {

constexpr int64_t kStartAgainMs = 500;

class NetworkLinks final : public RoleLinks {
 public:
  NetworkLinks(RoleConfig config, calls::SecurityPtr security)
      : config_(std::move(config)), security_(std::move(security)) {}

  std::unique_ptr<FollowingClient> NewMetadataClient(
      const metadata::MetadataClientOptions& options) const override {
    return ConnectToMetadata(config_, security_, options);
  }
  std::unique_ptr<datastore::BlobClient> NewBlobClient(
      datastore::BlobClientOptions options, const FollowingClient& metadata) const override {
    // Clients' reads prefer the fragments that cross no link between zones.
    if (config_.role == Role::kFrontend) options.az = config_.az;
    return MakeRemoteBlobClient(security_, options, metadata.router());
  }
  ConnectDataNode DataNodes() const override { return RemoteDataNodes(security_); }

 private:
  const RoleConfig config_;
  const calls::SecurityPtr security_;
};

// Start waits for the cluster for up to 30 s. Until then nothing is served that a stop could save.
absl::Status StartUnlessStopped(FrontEndRole& front_end) {
  constexpr auto kPollTime = std::chrono::milliseconds(100);
  auto started = std::async(std::launch::async, [&front_end] { return front_end.Start(); });
  while (started.wait_for(kPollTime) != std::future_status::ready) {
    if (ShutdownSignalled()) std::_Exit(0);
  }
  return started.get();
}

absl::StatusOr<std::unique_ptr<RunningRole>> StartRole(const RoleConfig& config,
                                                       RoleEnvironment environment) {
  if (config.role == Role::kDataNode) {
    auto role = std::make_unique<DataNodeRole>(config, std::move(environment));
    OPENEFS_RETURN_IF_ERROR(role->Start());
    return role;
  }
  OPENEFS_ASSIGN_OR_RETURN(environment.root_key, LoadRootKey(config.root_key_file));
  if (config.role == Role::kMetadata) {
    auto role = std::make_unique<MetadataRole>(config, std::move(environment));
    OPENEFS_RETURN_IF_ERROR(role->Open());
    role->Connect();
    return role;
  }
  if (config.role == Role::kFrontend) {
    auto role = std::make_unique<FrontEndRole>(config, environment, FrontEndOptionsOf(config));
    OPENEFS_RETURN_IF_ERROR(StartUnlessStopped(*role));
    return role;
  }
  auto role = std::make_unique<ControlNodeRole>(config, environment);
  OPENEFS_RETURN_IF_ERROR(role->StartApi());
  return role;
}

// Null: there is nothing to renew, or whoever made the certificate does it.
std::unique_ptr<control::CertificateRenewal> Renew(const RoleConfig& config,
                                                   const calls::SecurityPtr& security) {
  if (security == nullptr || !config.certificate_key.empty()) return nullptr;
  return std::make_unique<control::CertificateRenewal>(
      config.certificate, security, AddressesOf(config), [config] { return AddressesOf(config); });
}

absl::Status RunRole(const RoleConfig& config, bool waits, Remarks& remarks) {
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
  const NetworkLinks links(config, *security);
  while (true) {
    absl::StatusOr<std::unique_ptr<RunningRole>> role =
        StartRole(config, {.security = *security, .links = &links, .remarks = &remarks});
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

}  // namespace

absl::Status RunRoleProcess(Role role, const std::string& file, bool waits, Remarks& remarks) {
  BlockShutdownSignals();
  absl::StatusOr<RoleConfig> config = LoadRoleConfig(role, file);
  while (waits && absl::IsNotFound(config.status())) {
    if (ShutdownSignalledWithin(kStartAgainMs)) return absl::OkStatus();
    config = LoadRoleConfig(role, file);
  }
  if (!config.ok()) return config.status();
  OPENEFS_RETURN_IF_ERROR(CheckEncrypts(*config, file));
  return RunRole(*config, waits, remarks);
}

void ForbidCoreDumps(const RoleConfig& config) {
  const bool has_data_keys = config.role == Role::kFrontend && !config.certificate.empty();
  if (has_data_keys || !config.root_key_file.empty()) ::prctl(PR_SET_DUMPABLE, 0);
}

}  // namespace openefs
