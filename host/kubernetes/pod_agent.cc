#include "host/kubernetes/pod_agent.h"

#include <atomic>
#include <cstdlib>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/assign_or_return.h"
#include "common/crypto/root_key.h"
#include "common/files.h"
#include "common/helm_release.h"
#include "common/log.h"
#include "common/metrics/metrics_server.h"
#include "common/metrics/readiness.h"
#include "common/mutex.h"
#include "common/periodic_worker.h"
#include "common/return_if_error.h"
#include "control/core/records/cluster_settings.h"
#include "control/core/records/system_client.h"
#include "control/file_systems/provisioning/bootstrap.h"
#include "control/file_systems/provisioning/first_file_system.h"
#include "control/file_systems/provisioning/host_access.h"
#include "control/health/status/observer.h"
#include "host/connection/metadata_members.h"
#include "host/connection/remote_blobs.h"
#include "host/connection/role_security.h"
#include "host/kubernetes/cluster_record.h"
#include "host/kubernetes/key_copy.h"
#include "host/kubernetes/pod_backups.h"
#include "host/kubernetes/pod_bucket.h"
#include "host/kubernetes/pod_disks.h"
#include "host/kubernetes/pod_readiness.h"
#include "host/kubernetes/pod_values.h"
#include "host/roles/role_process.h"
#include "host/roles/shutdown.h"

namespace openefs {
namespace {

constexpr char kAgentProbeAddress[] = "[::]:9100";
constexpr int64_t kAgentCallMs = 5'000;
// A check of the other hosts asks every node and reads the repair queues.
constexpr int64_t kAgentRoundMs = 2'000;

class PodAgent {
 public:
  PodAgent(AgentOptions options, RoleConfig speaker, const calls::SecurityPtr& security,
           std::unique_ptr<KubernetesClient> api)
      : options_(std::move(options)),
        speaker_(std::move(speaker)),
        client_(FollowMetadataMembers(AddressesOf(speaker_), speaker_.cluster_id, security,
                                      {.patience_ms = kAgentCallMs})),
        keys_(options_.keys, speaker_.root_key_file),
        api_(std::move(api)) {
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

  bool cluster_serves() const { return cluster_serves_; }

 private:
  // A pod that was ready stays so when another one fails: the budget counts that one.
  void Round(control::ClusterObserver& observer) {
    const bool was_ready = Readiness().ok();
    KeepRootKey();
    absl::Status status = TendPod();
    const bool is_judged = !was_ready || has_disk_down_;
    if (is_judged && status.ok())
      status = CheckPodIsReady(observer.Observe(), options_.pod.pod, *client_);
    if (std::exchange(logged_, status) != status && !status.ok()) {
      Log(LogLevel::kWarning, "cli.pod_waits", {{"why", std::string(status.message())}});
    }
    if (!is_judged) return;
    if (status.ok()) Log(LogLevel::kInfo, "cli.pod_ready");
    MutexLock lock(mu_);
    readiness_ = status;
  }

  absl::Status TendPod() {
    if (!is_set_up_) OPENEFS_RETURN_IF_ERROR(SetUp());
    is_set_up_ = true;
    OPENEFS_ASSIGN_OR_RETURN(const pb::ClusterState state,
                             control::GetClusterState(*client_, worker_.signal()));
    cluster_serves_ = !state.file_systems().empty();
    has_disk_down_ = HasDiskDown(state.map(), options_.pod.pod);
    OPENEFS_ASSIGN_OR_RETURN(const auto disks, RetireRemovedDisks(options_.pod, state.map()));
    RecordDisks(disks);
    metadata::RecordStore records(client_.get(), worker_.signal());
    return keys_.Update(records);
  }

  // A pod serves without the Kubernetes API, so a failure is only tried again.
  void RecordDisks(const std::set<std::string>& disks) {
    if (recorded_disks_ == disks) return;
    const auto record_disks = [&](ClusterRecord& record) {
      record.disks[options_.pod.pod] = disks;
      return absl::OkStatus();
    };
    if (ChangeClusterRecord(*api_, StatefulSetOf(options_.pod), record_disks).ok())
      recorded_disks_ = disks;
  }

  // The operator rotates the key in its Secret, without Helm.
  void KeepRootKey() {
    const std::string text = ReadSmallFile(speaker_.root_key_file).value_or("");
    if (text == kept_root_key_ || !ParseRootKey(text).ok()) return;
    const KeyCopy copy(api_.get(), StatefulSetOf(options_.pod),
                       ReadPodSetting("key-copy-namespace"));
    const absl::Status kept = copy.Keep(kRootKeyName, text);
    if (kept.ok()) kept_root_key_ = text;
    if (std::exchange(logged_copy_, kept) != kept && !kept.ok())
      Log(LogLevel::kWarning, "cli.key_not_copied", {{"why", std::string(kept.message())}});
  }

  // The metadata node of the pod that founds the cluster is the only one that does not join.
  absl::Status SetUp() {
    OPENEFS_ASSIGN_OR_RETURN(const std::vector<HostRole> roles, ReadPodRoles());
    const HostRole* const stored = FindHostRole(roles, Role::kMetadata);
    if (stored == nullptr) return absl::FailedPreconditionError("the pod's volume was emptied");
    if (stored->config.joins) return EnrolPodDisks(options_.pod, speaker_, *client_);
    OPENEFS_RETURN_IF_ERROR(control::FormatCluster(*client_, speaker_.cluster_id));
    metadata::RecordStore store(&*client_);
    OPENEFS_RETURN_IF_ERROR(control::Decide(store, [](control::Draft& draft) {
      control::SetFirstFileSystemClosed(draft, true);
      return true;
    }));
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

  // Constant.
  const AgentOptions options_;
  const RoleConfig speaker_;
  const std::unique_ptr<FollowingClient> client_;

  // The worker's.
  bool is_set_up_ = false;
  bool has_disk_down_ = false;
  DriverKeys keys_;
  const std::unique_ptr<KubernetesClient> api_;
  std::optional<std::set<std::string>> recorded_disks_;
  absl::Status logged_;
  std::string kept_root_key_;
  absl::Status logged_copy_;

  std::atomic<bool> cluster_serves_ = false;
  mutable Mutex mu_;
  absl::Status readiness_ ABSL_GUARDED_BY(mu_) = absl::UnavailableError("starting");

  PeriodicWorker worker_;  // last: it uses the rest
};

}  // namespace

absl::Status RunPodAgent(const AgentOptions& options, Remarks& remarks) {
  OPENEFS_ASSIGN_OR_RETURN(
      const RoleConfig speaker,
      LoadRoleConfig(Role::kControl, ConfigPath(kPodConfigDirectory, RoleName(Role::kControl))));
  ForbidCoreDumps(speaker);
  OPENEFS_ASSIGN_OR_RETURN(const calls::SecurityPtr security, BorrowRoleSecurity(speaker));
  OPENEFS_ASSIGN_OR_RETURN(const auto probes, metrics::StartMetricsServer(kAgentProbeAddress));
  OPENEFS_ASSIGN_OR_RETURN(auto api, KubernetesClient::InPod(/*patience_ms=*/0));
  PodAgent agent(options, speaker, security, std::move(api));
  const metrics::ReadinessMonitor monitor("agent",
                                          [&agent](const auto&) { return agent.Readiness(); });
  const std::string name = StatefulSetOf(options.pod);
  std::optional<PodValues> values;
  if (options.pod.pod == PodName(name, 0)) {
    OPENEFS_ASSIGN_OR_RETURN(api, KubernetesClient::InPod(/*patience_ms=*/0));
    values.emplace(
        std::move(api), name, std::vector{BackupsValue(), ColdBucketValue()},
        [&agent] { return agent.cluster_serves(); }, &remarks);
  }
  WaitForShutdownSignal();
  // Every step can be repeated, and a bucket that does not answer must not delay a drain.
  std::_Exit(0);
}

}  // namespace openefs
