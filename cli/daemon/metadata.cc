// `openefs metadata`: one metadata replica.
#include <CLI/CLI.hpp>
#include <atomic>
#include <optional>
#include <utility>

#include "cli/input/command.h"
#include "common/calls/channel.h"
#include "common/clock.h"
#include "common/mutex.h"
#include "control/cluster/enrolment/enrolment_service.h"
#include "control/cluster/enrolment/revocation.h"
#include "control/cluster/keys/vault_service.h"
#include "control/cluster/membership/own_replica.h"
#include "control/file_systems/audit/pending_events.h"
#include "host/roles/ballast.h"
#include "host/roles/readiness_checks.h"
#include "host/roles/role_process.h"
#include "host/roles/shutdown.h"
#include "host/setup/data_directories.h"
#include "host/setup/node_location.h"
#include "metadata/client/cluster_watcher.h"
#include "metadata/service/link_monitor.h"
#include "metadata/service/metadata_service.h"
#include "metadata/service/relay_service.h"
#include "replication/node/interface/transport.h"

namespace openefs::cli {
namespace {

// Clients wait for a new leader as long as a hand-over takes, a few milliseconds; without a
// successor that is up to date there is nothing to wait for.
constexpr int64_t kHandOverMs = 2'000;
// A start replays the log, and flushes the stores meanwhile.
constexpr uint64_t kMetadataBallastBytes = uint64_t{64} << 20;

class MetadataRole final : public RunningRole {
 public:
  ~MetadataRole() override {
    registration_.Stop();
    if (links_) links_->Stop();
    pending_audit_ = nullptr;
    own_replica_ = nullptr;
    watcher_ = nullptr;
    revocations_ = nullptr;
    if (vault_) vault_->Stop();
    client_ = nullptr;
    if (enrolment_) enrolment_->Stop();
    if (service_) service_->HandOver(kHandOverMs);
    if (service_) service_->Stop();
    if (relay_) relay_->Stop();
    if (server_) server_->Stop();
  }

  absl::Status Failure() const override {
    MutexLock lock(mu_);
    return failure_;
  }

  bool WantsRestart() const override { return wants_restart_; }

  absl::Status Start(const RoleConfig& config, const calls::SecurityPtr& security) {
    std::map<NodeId, std::string> peers;
    metadata::MetadataServiceOptions options;
    for (const auto& node : config.metadata_nodes) {
      // Who joins is told by the others who votes: it must not begin a cluster of its own.
      if (!config.joins || node.id != config.node_id) options.voters.push_back(node.id);
      if (node.id != config.node_id) peers[node.id] = node.address;
      if (node.id == config.node_id) options.address = node.address;
      pb::ReplicaMember& configured = options.configured.emplace_back();
      configured.set_node_id(node.id);
      configured.set_az(node.az);
      configured.set_address(node.address);
      configured.set_address_generation(node.generation);
    }
    options.node_id = config.node_id;
    options.az = config.az;
    options.directory = config.data_dir;
    options.cluster_id = config.cluster_id;
    absl::StatusOr<RootKeyPtr> root_key = LoadRootKey(config.root_key_file);
    if (!root_key.ok()) return root_key.status();
    options.root_key = *root_key;
    options.lease_ms = config.lease_seconds * 1000;
    options.election_timeout_ms = config.election_timeout_ms;
    options.read_leases = config.read_leases;
    options.cache_bytes = config.metadata_cache_bytes;
    options.fsck_memory_bytes = config.fsck_memory_bytes;
    ballast_.emplace(config.data_dir, config.reserve_bytes, kMetadataBallastBytes);
    options.reserve_bytes = ballast_->remaining_reserve();
    options.mirror_directory = config.mirror_dir;
    options.data_directories = [config] { return DataDirectoriesBeside(config); };
    options.on_restart_needed = [this] {
      if (!wants_restart_.exchange(true)) RequestShutdown();
    };
    options.on_fatal = [this](const absl::Status& why) { Fail(why); };
    server_ = calls::MakeServer(security);
    transport_ = replication::MakeRemoteTransport(server_.get(), config.node_id, peers, security);
    service_ =
        metadata::MakeMetadataService(std::move(options), transport_.get(), SystemClock::Get());
    relay_ = std::make_unique<metadata::RelayService>(
        security, [this](calls::Target target) { return Locate(target); }, SystemClock::Get());
    links_ = std::make_unique<metadata::LinkMonitor>(config.node_id, security, service_.get(),
                                                     relay_.get(), SystemClock::Get());
    metadata::ServeMetadata(service_.get(), relay_.get(), server_.get(),
                            security != nullptr ? &security->revocations() : nullptr, links_.get());
    if (security != nullptr) ServeEnrolment(config, security);
    // No key is told in clear, or to somebody who has not proven who it is.
    if (security != nullptr) vault_ = std::make_unique<control::VaultService>(*server_);
    if (absl::Status status = service_->Start(); !status.ok()) return status;
    if (absl::Status status = server_->Start(config.calls_listen); !status.ok()) return status;
    links_->Start();
    client_ = ConnectToMetadata(config, security);
    if (security != nullptr) revocations_ = control::WatchRevokedNodes(client_.get(), security);
    if (vault_) vault_->Open(metadata::MakeVault(client_.get(), *root_key));
    watcher_ = std::make_unique<metadata::ClusterWatcher>(client_.get(), [this](const auto& state) {
      service_->FollowPlacement(*state);
      MutexLock lock(mu_);
      cluster_ = state;
    });
    pending_audit_ =
        std::make_unique<control::PendingAuditDelivery>(client_.get(), config.data_dir);
    RegisterInBackground(registration_, client_.get(), config, security);
    if (config.joins) {
      for (const auto& node : config.metadata_nodes) peers[node.id] = node.address;
      own_replica_ = std::make_unique<control::OwnReplica>(std::move(peers), config.node_id,
                                                           security, client_.get());
    }
    return absl::OkStatus();
  }

  absl::Status Readiness(const std::shared_ptr<StopSignal>&) override {
    return CheckReplicasAreCurrent(service_->Status());
  }

 private:
  std::optional<metadata::RelayService::Location> Locate(calls::Target target) const {
    if (target.first == Role::kMetadata) {
      const metadata::MetadataStatus status = service_->Status();
      for (const pb::ReplicaMember& node : status.node.members) {
        if (node.node_id() != target.second || node.removed()) continue;
        return {{node.address(), node.az()}};
      }
      return std::nullopt;
    }
    MutexLock lock(mu_);
    if (cluster_ == nullptr) return std::nullopt;
    for (const pb::DataNode& node : cluster_->map().data_nodes()) {
      if (node.node_id() != target.second || node.status() == pb::NODE_GONE) continue;
      return {{node.address(), node.az()}};
    }
    return std::nullopt;
  }

  void ServeEnrolment(const RoleConfig& config, const calls::SecurityPtr& security) {
    control::EnrolmentOptions options{.security = security,
                                      .root_key_file = config.root_key_file,
                                      .authority_file = config.cluster_ca};
    for (const auto& node : config.metadata_nodes) options.metadata_nodes[node.id] = node.address;
    options.connect = [config, security] { return ConnectToMetadata(config, security); };
    enrolment_ = std::make_unique<control::EnrolmentService>(std::move(options));
    enrolment_->Serve(*server_);
  }

  // The process ends with this one line, so that nobody takes it for a working replica.
  void Fail(const absl::Status& why) {
    {
      MutexLock lock(mu_);
      failure_ = why;
    }
    RequestShutdown();
  }

  std::optional<Ballast> ballast_;
  std::atomic<bool> wants_restart_ = false;

  mutable Mutex mu_;
  absl::Status failure_ ABSL_GUARDED_BY(mu_);
  metadata::ClusterStatePtr cluster_ ABSL_GUARDED_BY(mu_);

  std::unique_ptr<control::EnrolmentService> enrolment_;  // null: calls are in clear
  std::unique_ptr<control::VaultService> vault_;          // null: the same
  std::unique_ptr<metadata::RelayService> relay_;
  std::unique_ptr<metadata::LinkMonitor> links_;
  std::unique_ptr<calls::Server> server_;
  std::unique_ptr<replication::Transport> transport_;
  std::unique_ptr<metadata::MetadataService> service_;
  std::unique_ptr<metadata::MetadataClient> client_;
  std::unique_ptr<metadata::ClusterWatcher> watcher_;
  std::unique_ptr<metadata::RecordWatcher> revocations_;
  std::unique_ptr<control::PendingAuditDelivery> pending_audit_;
  std::unique_ptr<control::OwnReplica> own_replica_;  // null: it is a member, or somebody adds it
  PeriodicWorker registration_;
};

absl::StatusOr<std::unique_ptr<RunningRole>> StartMetadata(const RoleConfig& config,
                                                           const calls::SecurityPtr& security) {
  auto role = std::make_unique<MetadataRole>();
  if (absl::Status status = role->Start(config, security); !status.ok()) return status;
  return role;
}

}  // namespace

void AddMetadataCommand(CLI::App& app, int* exit_code) {
  AddRoleCommand(app, Role::kMetadata, "Run a metadata node", StartMetadata, exit_code);
}

}  // namespace openefs::cli
