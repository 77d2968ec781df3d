// `openefs kubernetes agent`: runs beside the roles of a pod, and does what an operator does on a
// host. It sets a new cluster up, enrols disks and installs access keys. It is ready once any other
// pod may stop, which is what rolling updates and the disruption budget wait for.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/connection/metadata_members.h"
#include "cli/connection/remote_blobs.h"
#include "cli/connection/role_security.h"
#include "cli/daemon/role_process.h"
#include "cli/daemon/shutdown.h"
#include "cli/input/command.h"
#include "cli/kubernetes/pod_disks.h"
#include "cli/kubernetes/pod_roles.h"
#include "cli/output/report.h"
#include "common/assign_or_return.h"
#include "common/crypto/root_key.h"
#include "common/host_port.h"
#include "common/log.h"
#include "common/metrics/metrics_server.h"
#include "common/metrics/readiness.h"
#include "common/mutex.h"
#include "common/periodic_worker.h"
#include "common/return_if_error.h"
#include "common/text_file.h"
#include "control/http/credentials.h"
#include "control/keys/access_key_admin.h"
#include "control/maintenance/assessment.h"
#include "control/maintenance/host_window.h"
#include "control/provisioning/bootstrap.h"
#include "control/provisioning/first_file_system.h"
#include "control/provisioning/host_access.h"
#include "control/records/cluster_settings.h"
#include "control/status/observer.h"
#include "metadata/secrets/root_key_claim.h"

namespace openefs::cli {
namespace {

constexpr char kAgentProbeAddress[] = "0.0.0.0:9100";
constexpr int64_t kAgentCallMs = 5'000;
// A check of the other hosts asks every node and reads the repair queues.
constexpr int64_t kAgentRoundMs = 2'000;

struct AgentOptions {
  PodOptions pod;
  std::vector<std::tuple<std::string, std::string, std::string>> keys;  // user, credentials, policy
};

// As `openefs cluster maintenance check`, but blobs that await repair must keep their redundancy.
absl::Status CheckHostMayStop(const control::Observation& seen, const std::string& host,
                              metadata::MetadataClient& client) {
  OPENEFS_ASSIGN_OR_RETURN(const auto window, control::WindowFor(seen, host));
  OPENEFS_ASSIGN_OR_RETURN(const auto facts, control::GatherMaintenanceFacts(client, seen, window));
  std::vector<std::string> blockers =
      control::AssessMaintenance(seen, window, facts, /*accept_one_zone_outage=*/true).blockers;
  if (facts.backlog.least_spare == 0 && facts.backlog.degraded > 0) {
    blockers.emplace_back("Blobs await repair.");
  }
  if (blockers.empty()) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat(host, " must not stop yet. ", blockers.front()));
}

absl::Status CheckPredecessorIsRemoved(const control::Observation& seen, const std::string& pod) {
  std::map<NodeId, bool> is_removed;
  for (const auto& [id, status] : seen.metadata_nodes) {
    for (const auto& peer : status.peers()) {
      if (HostIn(peer.address()) == pod) is_removed[peer.node_id()] |= peer.removed();
    }
  }
  if (std::ranges::count_if(is_removed, [](const auto& node) { return !node.second; }) <= 1)
    return absl::OkStatus();
  return absl::UnavailableError("the metadata node has not replaced its predecessor yet");
}

class PodAgent {
 public:
  PodAgent(AgentOptions options, RoleConfig speaker, const calls::SecurityPtr& security)
      : options_(std::move(options)),
        speaker_(std::move(speaker)),
        client_(FollowMetadataMembers(AddressesOf(speaker_), speaker_.cluster_id, security,
                                      {.patience_ms = kAgentCallMs})) {
    control::ClusterObserver observer(client_.get(),
                                      control::MetadataNodes(client_->Addresses(), security),
                                      RemoteDataNodes(security), worker_.signal());
    worker_.Start("pod-agent", 0, [this, observer = std::move(observer)]() mutable {
      Round(observer);
      return kAgentRoundMs;
    });
  }

  absl::Status Readiness() const {
    MutexLock lock(mu_);
    return readiness_;
  }

 private:
  // A pod that was ready stays so when another one fails: the budget counts that one.
  void Round(control::ClusterObserver& observer) {
    const bool was_ready = Readiness().ok();
    const absl::Status status = was_ready ? InstallAccessKeys() : BecomeReady(observer);
    if (std::exchange(logged_, status) != status && !status.ok()) {
      Log(LogLevel::kWarning, "cli.pod_waits", {{"why", std::string(status.message())}});
    }
    if (was_ready) return;
    if (status.ok()) Log(LogLevel::kInfo, "cli.pod_ready");
    MutexLock lock(mu_);
    readiness_ = status;
  }

  absl::Status BecomeReady(control::ClusterObserver& observer) {
    if (!is_set_up_) OPENEFS_RETURN_IF_ERROR(SetUp());
    is_set_up_ = true;
    OPENEFS_RETURN_IF_ERROR(InstallAccessKeys());
    const control::Observation seen = observer.Observe();
    OPENEFS_RETURN_IF_ERROR(seen.error);
    if (seen.state.file_systems().empty()) {
      return absl::UnavailableError("the new cluster waits for the disks of all its pods");
    }
    OPENEFS_RETURN_IF_ERROR(CheckPredecessorIsRemoved(seen, options_.pod.pod));
    for (const control::ClusterHost& host : control::HostsOf(seen)) {
      if (host.name == options_.pod.pod) continue;
      OPENEFS_RETURN_IF_ERROR(CheckHostMayStop(seen, host.name, *client_));
    }
    return absl::OkStatus();
  }

  // The metadata node of the pod that founds the cluster is the only one that does not join.
  absl::Status SetUp() {
    OPENEFS_ASSIGN_OR_RETURN(const std::vector<HostRole> roles, ReadPodRoles());
    const HostRole* const stored = FindHostRole(roles, Role::kMetadata);
    if (stored == nullptr) return absl::FailedPreconditionError("the pod's volume was emptied");
    if (stored->config.joins) return EnrolPodDisks(options_.pod, speaker_, *client_);
    OPENEFS_RETURN_IF_ERROR(control::FormatCluster(*client_, speaker_.cluster_id));
    OPENEFS_RETURN_IF_ERROR(control::SetFirstFileSystemClosed(*client_, true));
    OPENEFS_RETURN_IF_ERROR(control::SetDefaultsOfNewCluster(*client_));
    OPENEFS_RETURN_IF_ERROR(EnrolPodDisks(options_.pod, speaker_, *client_));
    OPENEFS_ASSIGN_OR_RETURN(const uint32_t hosts, ReadInitialHosts());
    metadata::RecordStore records(client_.get(), worker_.signal());
    OPENEFS_RETURN_IF_ERROR(control::AwaitHosts(records, hosts));
    HostRole founder = *stored;
    founder.config.joins = true;
    OPENEFS_RETURN_IF_ERROR(StorePodRole(founder));
    return WritePodConfigs(options_.pod);
  }

  // Kubelet updates the files when their Secrets and ConfigMap change.
  absl::Status InstallAccessKeys() {
    for (const auto& [user, credentials_file, policy_file] : options_.keys) {
      KmsSettings source;
      source.credentials_file = credentials_file;
      OPENEFS_ASSIGN_OR_RETURN(const auto key, control::FindCredentials(source));
      OPENEFS_ASSIGN_OR_RETURN(const std::string policy, ReadTextFile(policy_file));
      if (policy.empty()) return absl::InvalidArgumentError(policy_file + " is empty");
      std::string wanted = absl::StrCat(key.access_key, " ", key.secret, " ", policy);
      if (installed_[user] == wanted) continue;
      OPENEFS_ASSIGN_OR_RETURN(const SealingKey root_key, ReadRootKey(speaker_.root_key_file));
      metadata::RecordStore records(client_.get(), worker_.signal());
      OPENEFS_RETURN_IF_ERROR(metadata::ClaimForRootKey(records, root_key));
      OPENEFS_RETURN_IF_ERROR(control::PutAccessKey(records, &root_key, key.access_key, key.secret,
                                                    {.user = user, .policy = policy})
                                  .status());
      installed_[user] = std::move(wanted);
    }
    return absl::OkStatus();
  }

  // Constant.
  const AgentOptions options_;
  const RoleConfig speaker_;
  const std::unique_ptr<FollowingClient> client_;

  // The worker's.
  bool is_set_up_ = false;
  std::map<std::string, std::string> installed_;  // by user
  absl::Status logged_;

  mutable Mutex mu_;
  absl::Status readiness_ ABSL_GUARDED_BY(mu_) = absl::UnavailableError("starting");

  PeriodicWorker worker_;  // last: it uses the rest
};

absl::Status RunPodAgent(const AgentOptions& options) {
  OPENEFS_ASSIGN_OR_RETURN(
      const RoleConfig speaker,
      LoadRoleConfig(Role::kControl, ConfigPath(kPodConfigDirectory, RoleName(Role::kControl))));
  ForbidCoreDumps(speaker);
  OPENEFS_ASSIGN_OR_RETURN(const calls::SecurityPtr security, BorrowRoleSecurity(speaker));
  OPENEFS_ASSIGN_OR_RETURN(const auto probes, metrics::StartMetricsServer(kAgentProbeAddress));
  PodAgent agent(options, speaker, security);
  const metrics::ReadinessMonitor monitor("agent",
                                          [&agent](const auto&) { return agent.Readiness(); });
  WaitForShutdownSignal();
  return absl::OkStatus();
}

}  // namespace

void AddKubernetesAgentCommand(CLI::App& kubernetes, int* exit_code) {
  auto options = std::make_shared<AgentOptions>();
  CLI::App* agent = kubernetes.add_subcommand(
      "agent", "Enrol a pod's disks, install access keys, and tell when other pods may stop");
  AddPodOptions(*agent, &options->pod);
  agent->add_option("--access-key", options->keys,
                    "A user, a credentials file with its key, and a file with its policy");
  agent->callback([options, exit_code] {
    BlockShutdownSignals();
    const absl::Status status = RunPodAgent(*options);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
