#include "host/roles/metadata_role.h"

#include <map>
#include <string>
#include <utility>

#include "common/clock.h"
#include "common/return_if_error.h"
#include "control/cluster/enrolment/enrolment_service.h"
#include "control/cluster/enrolment/revocation.h"
#include "control/cluster/keys/vault_service.h"
#include "control/cluster/membership/own_replica.h"
#include "control/file_systems/audit/pending_events.h"
#include "host/roles/readiness_checks.h"
#include "host/roles/shutdown.h"
#include "host/setup/data_directories.h"
#include "host/setup/node_location.h"
#include "metadata/service/link_monitor.h"
#include "replication/node/interface/transport.h"

namespace openefs {
namespace {

// Clients wait for a new leader as long as a hand-over takes, a few milliseconds; without a
// successor that is up to date there is nothing to wait for.
constexpr int64_t kHandOverMs = 2'000;
// A start replays the log, and flushes the stores meanwhile.
constexpr uint64_t kMetadataBallastBytes = uint64_t{64} << 20;

std::map<NodeId, std::string> ConfiguredAddresses(const RoleConfig& config) {
  std::map<NodeId, std::string> addresses;
  for (const MetadataNodeConfig& node : config.metadata_nodes) addresses[node.id] = node.address;
  return addresses;
}

metadata::MetadataServiceOptions ServiceOptionsOf(const RoleConfig& config) {
  metadata::MetadataServiceOptions options;
  for (const MetadataNodeConfig& node : config.metadata_nodes) {
    // Who joins is told by the others who votes: it must not begin a cluster of its own.
    if (!config.joins || node.id != config.node_id) options.voters.push_back(node.id);
  }
  options.node_id = config.node_id;
  options.az = config.az;
  options.directory = config.data_dir;
  options.cluster_id = config.cluster_id;
  options.lease_ms = config.lease_seconds * 1000;
  options.election_timeout_ms = config.election_timeout_ms;
  options.read_leases = config.read_leases;
  options.cache_bytes = config.metadata_cache_bytes;
  options.fsck_memory_bytes = config.fsck_memory_bytes;
  options.reserve_bytes = config.reserve_bytes;
  options.mirror_directory = config.mirror_dir;
  return options;
}

}  // namespace

MetadataRole::MetadataRole(RoleConfig config, RoleEnvironment environment)
    : config_(std::move(config)), environment_(std::move(environment)) {}

MetadataRole::~MetadataRole() {
  Disconnect();
  if (service_ && environment_.shared == nullptr) service_->HandOver(kHandOverMs);
  Stop();
}

absl::Status MetadataRole::Open() {
  server_ = calls::MakeServer(environment_.security);
  metadata::MetadataServiceOptions options = ServiceOptionsOf(config_);
  options.root_key = environment_.root_key;
  if (environment_.shared == nullptr) {
    AssembleInOwnProcess(std::move(options));
  } else {
    AssembleInSharedProcess(std::move(options));
  }
  OPENEFS_RETURN_IF_ERROR(service_->Start());
  OPENEFS_RETURN_IF_ERROR(server_->Start(config_.calls_listen));
  if (links_) links_->Start();
  return absl::OkStatus();
}

void MetadataRole::Connect() {
  const calls::SecurityPtr& security = environment_.security;
  client_ = environment_.links->NewMetadataClient({});
  if (environment_.shared == nullptr) {
    if (security != nullptr) revocations_ = control::WatchRevokedNodes(client_.get(), security);
    RegisterInBackground(registration_, client_.get(), config_, security);
  }
  if (vault_) vault_->Open(metadata::MakeVault(client_.get(), environment_.root_key));
  watcher_ = std::make_unique<metadata::ClusterWatcher>(client_.get(), [this](const auto& state) {
    service_->FollowPlacement(*state);
    MutexLock lock(mu_);
    cluster_ = state;
  });
  pending_audit_ = std::make_unique<control::PendingAuditDelivery>(client_.get(), config_.data_dir);
  if (config_.joins) {
    own_replica_ = std::make_unique<control::OwnReplica>(ConfiguredAddresses(config_),
                                                         config_.node_id, security, client_.get());
  }
}

void MetadataRole::Disconnect() {
  registration_.Stop();
  if (links_) links_->Stop();
  pending_audit_ = nullptr;
  own_replica_ = nullptr;
  watcher_ = nullptr;
  revocations_ = nullptr;
  if (vault_) vault_->Stop();
  client_ = nullptr;
  if (enrolment_) enrolment_->Stop();
}

void MetadataRole::Stop() {
  if (service_) service_->Stop();
  if (relay_) relay_->Stop();
  if (server_) server_->Stop();
}

absl::Status MetadataRole::Failure() const {
  MutexLock lock(mu_);
  return failure_;
}

absl::Status MetadataRole::Readiness(const std::shared_ptr<StopSignal>& /*signal*/) {
  return CheckReplicasAreCurrent(service_->Status());
}

// It tends its disk, may end its process, and serves other hosts.
void MetadataRole::AssembleInOwnProcess(metadata::MetadataServiceOptions options) {
  const calls::SecurityPtr& security = environment_.security;
  for (const MetadataNodeConfig& node : config_.metadata_nodes) {
    if (node.id == config_.node_id) options.address = node.address;
    pb::ReplicaMember& configured = options.configured.emplace_back();
    configured.set_node_id(node.id);
    configured.set_az(node.az);
    configured.set_address(node.address);
    configured.set_address_generation(node.generation);
  }
  ballast_.emplace(config_.data_dir, config_.reserve_bytes, kMetadataBallastBytes);
  options.reserve_bytes = ballast_->remaining_reserve();
  options.data_directories = [config = config_] { return DataDirectoriesBeside(config); };
  options.on_restart_needed = [this] {
    if (!wants_restart_.exchange(true)) RequestShutdown();
  };
  options.on_fatal = [this](const absl::Status& why) { Fail(why); };
  std::map<NodeId, std::string> peers = ConfiguredAddresses(config_);
  peers.erase(config_.node_id);
  transport_ = replication::MakeRemoteTransport(server_.get(), config_.node_id, peers, security);
  service_ =
      metadata::MakeMetadataService(std::move(options), transport_.get(), SystemClock::Get());
  relay_ = std::make_unique<metadata::RelayService>(
      security, [this](calls::Target target) { return Locate(target); }, SystemClock::Get());
  links_ = std::make_unique<metadata::LinkMonitor>(config_.node_id, security, service_.get(),
                                                   relay_.get(), SystemClock::Get());
  metadata::ServeMetadata(service_.get(), relay_.get(), server_.get(),
                          security != nullptr ? &security->revocations() : nullptr, links_.get());
  // No key is told in clear, or to somebody who has not proven who it is.
  if (security == nullptr) return;
  ServeEnrolment();
  vault_ = std::make_unique<control::VaultService>(*server_);
}

// Only commands call its server.
void MetadataRole::AssembleInSharedProcess(metadata::MetadataServiceOptions options) {
  const SharedProcess& shared = *environment_.shared;
  options.shares_disk = true;
  transport_ = shared.network->MakeTransport(config_.node_id);
  service_ = metadata::MakeMetadataService(std::move(options), transport_.get(), shared.date);
  metadata::ServeMetadata(service_.get(), server_.get());
}

void MetadataRole::ServeEnrolment() {
  control::EnrolmentOptions options{.security = environment_.security,
                                    .root_key_file = config_.root_key_file,
                                    .authority_file = config_.cluster_ca};
  options.metadata_nodes = ConfiguredAddresses(config_);
  options.connect = [links = environment_.links] { return links->NewMetadataClient({}); };
  enrolment_ = std::make_unique<control::EnrolmentService>(std::move(options));
  enrolment_->Serve(*server_);
}

std::optional<metadata::RelayService::Location> MetadataRole::Locate(calls::Target target) const {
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

// The process ends with this one line, so that nobody takes it for a working replica.
void MetadataRole::Fail(const absl::Status& why) {
  {
    MutexLock lock(mu_);
    failure_ = why;
  }
  RequestShutdown();
}

}  // namespace openefs
