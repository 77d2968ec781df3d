#include "host/roles/embedded_cluster.h"

#include <algorithm>
#include <map>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "host/roles/zone_subnets.h"
#include "common/calls/channel.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/metrics/metrics_server.h"
#include "common/metrics/readiness.h"
#include "common/random.h"
#include "common/resource_limits.h"
#include "common/store_directory.h"
#include "control/backup/service/store_prober.h"
#include "control/cluster/keys/access_key_admin.h"
#include "control/cluster/membership/upgrade.h"
#include "control/cluster/nodes/replica_admin.h"
#include "control/core/resources/network.h"
#include "control/file_systems/provisioning/bootstrap.h"
#include "control/health/notices/notifier.h"
#include "control/health/status/health_metrics.h"
#include "control/role/control_role.h"
#include "control/web/outside_kms/outside_kms.h"
#include "datastore/client/blob_cache.h"
#include "datastore/client/blob_client.h"
#include "datastore/node/data_node.h"
#include "host/connection/bucket_blobs.h"
#include "host/connection/dev_certificates.h"
#include "host/connection/id_file.h"
#include "host/connection/mount_line.h"
#include "host/connection/own_root_key.h"
#include "host/connection/role_addresses.h"
#include "host/roles/api_role.h"
#include "host/roles/data_node_agent.h"
#include "host/roles/dev_backup_store.h"
#include "host/roles/front_end_patience.h"
#include "host/roles/readiness_checks.h"
#include "metadata/rules.h"
#include "metadata/secrets/root_key_claim.h"
#include "metadata/service/direct_endpoint.h"
#include "metadata/service/metadata_service.h"
#include "replication/node/interface/transport.h"
#include "server/front_end.h"

namespace openefs::cli {
namespace {

constexpr char kAdminAddress[] = "127.0.0.1:0";  // any port: role_addresses.h says which

std::string AzName(int az) { return std::string("az-") + static_cast<char>('a' + az); }

class EmbeddedClusterImpl final : public EmbeddedCluster {
 public:
  explicit EmbeddedClusterImpl(EmbeddedClusterOptions options) : options_(std::move(options)) {}
  ~EmbeddedClusterImpl() override { Stop(); }

  absl::Status Start();
  const std::string& mount_line() const override { return mount_line_; }
  const std::string& api_line() const override { return api_line_; }
  const std::string& console_url() const override { return console_url_; }
  void Stop() override;

 private:
  absl::Status PlanSubnets();
  absl::Status OpenDirectory();
  absl::Status StartMetadata();
  absl::Status ServeStatus();
  absl::Status StartDataNodes();
  absl::Status BootstrapCluster();
  absl::Status SetBackupStore();
  absl::Status StartFrontEnds();
  absl::Status StartControl();
  absl::Status StartApi();
  absl::Status StartMetrics();

  std::string RoleDirectory(int az, const std::string& role) const;
  std::vector<std::vector<std::string>> AddressesByAz() const;
  std::vector<std::string> ZonesServedBy(
      int az, const std::vector<std::vector<std::string>>& addresses) const;
  std::unique_ptr<metadata::MetadataClient> NewMetadataClient(
      const metadata::MetadataClientOptions& options = {});
  std::unique_ptr<datastore::BlobClient> NewBlobClient(
      const datastore::BlobClientOptions& options = {});
  control::ConnectDataNode ConnectDirectly();
  // Opens a port for subcommands, and returns its address. `serve` registers the methods.
  absl::StatusOr<std::string> Serve(Role role, NodeId node, int az,
                                    const std::function<void(calls::Server*)>& serve);

  const EmbeddedClusterOptions options_;
  const ShiftedClock date_{std::chrono::days(options_.days_ahead)};
  std::vector<control::ZoneSubnet> subnets_;
  std::string cluster_id_;
  RootKeyPtr root_key_;
  tls::Credential authority_;
  calls::SecurityPtr control_security_;
  std::shared_ptr<control::OutsideKms> kms_;  // null: the cluster's own alone
  std::string mount_line_;
  std::string api_line_;
  std::string console_url_;
  bool stopped_ = false;

  // In the order of their making; Stop goes backwards.
  std::unique_ptr<StoreDirectory> directory_;
  std::unique_ptr<replication::LocalNetwork> network_;
  std::vector<std::unique_ptr<replication::Transport>> transports_;
  std::vector<std::unique_ptr<metadata::MetadataService>> metadata_;
  std::vector<std::unique_ptr<calls::Server>> status_servers_;
  std::map<NodeId, std::string> status_addresses_;  // of the metadata nodes
  std::unique_ptr<metadata::MetadataClient> client_;
  std::unique_ptr<metadata::ClusterWatcher> watcher_;
  std::map<NodeId, std::unique_ptr<datastore::DataNode>> data_nodes_;
  std::vector<std::unique_ptr<DataNodeAgent>> agents_;
  std::unique_ptr<rpc::IoPool> io_;
  std::vector<std::unique_ptr<nfs4::FrontEnd>> front_ends_;
  std::vector<std::unique_ptr<metadata::MetadataClient>> front_end_clients_;
  std::vector<std::unique_ptr<datastore::BlobClient>> front_end_blobs_;
  std::unique_ptr<datastore::BlobClient> control_blobs_;
  std::unique_ptr<control::ControlRole> control_;
  std::unique_ptr<control::HealthMetrics> health_;
  std::unique_ptr<control::StoreProber> store_prober_;
  std::unique_ptr<control::Notifier> notifier_;
  std::unique_ptr<ApiRole> api_;
  std::unique_ptr<metrics::MetricsServer> metrics_;
  std::optional<metrics::ReadinessMonitor> readiness_;
};

std::string EmbeddedClusterImpl::RoleDirectory(int az, const std::string& role) const {
  return absl::StrCat(options_.data_dir, "/", AzName(az), "/", role);
}

std::unique_ptr<metadata::MetadataClient> EmbeddedClusterImpl::NewMetadataClient(
    const metadata::MetadataClientOptions& options) {
  std::map<NodeId, std::unique_ptr<metadata::MetadataEndpoint>> endpoints;
  for (int az = 0; az < options_.azs; ++az) {
    endpoints[az + 1] = metadata::MakeDirectEndpoint(metadata_[az].get());
  }
  return metadata::MakeMetadataClient(std::move(endpoints), options);
}

std::unique_ptr<datastore::BlobClient> EmbeddedClusterImpl::NewBlobClient(
    const datastore::BlobClientOptions& options) {
  return datastore::MakeBlobClient(ConnectDirectly(), options, SystemClock::Get());
}

control::ConnectDataNode EmbeddedClusterImpl::ConnectDirectly() {
  return [this](const pb::DataNode& node) -> std::shared_ptr<datastore::DataNodeClient> {
    const auto found = data_nodes_.find(node.node_id());
    if (found == data_nodes_.end()) return nullptr;
    return datastore::MakeDirectDataNodeClient(found->second.get(), node.store_id());
  };
}

absl::Status EmbeddedClusterImpl::PlanSubnets() {
  std::vector<std::string> zones;
  for (int az = 0; az < options_.azs; ++az) zones.push_back(AzName(az));
  auto subnets = ZoneSubnets(options_.subnet, zones);
  if (subnets.ok()) subnets_ = *std::move(subnets);
  return subnets.status();
}

absl::Status EmbeddedClusterImpl::OpenDirectory() {
  absl::StatusOr<std::unique_ptr<StoreDirectory>> directory = StoreDirectory::Open(
      options_.data_dir, {{"role", "dev"},
                          {"azs", absl::StrCat(options_.azs)},
                          {"datanodes-per-az", absl::StrCat(options_.datanodes_per_az)}});
  if (!directory.ok()) return directory.status();
  directory_ = *std::move(directory);
  absl::StatusOr<std::string> id = LoadOrCreateId(options_.data_dir + "/cluster-id");
  if (!id.ok()) return id.status();
  cluster_id_ = *id;
  absl::StatusOr<RootKeyPtr> key = OwnRootKey(options_.root_key_file, options_.data_dir);
  if (!key.ok()) return key.status();
  root_key_ = *std::move(key);
  if (options_.kms) kms_ = std::make_shared<control::OutsideKms>(*options_.kms);
  return absl::OkStatus();
}

absl::Status EmbeddedClusterImpl::StartMetadata() {
  network_ = replication::MakeLocalNetwork();
  std::vector<NodeId> voters;
  for (int az = 0; az < options_.azs; ++az) voters.push_back(az + 1);
  for (int az = 0; az < options_.azs; ++az) {
    metadata::MetadataServiceOptions service;
    service.node_id = az + 1;
    service.az = AzName(az);
    service.directory = RoleDirectory(az, "metadata");
    service.cluster_id = cluster_id_;
    service.root_key = root_key_;
    service.voters = voters;
    service.lease_ms = options_.lease_seconds * 1000;
    service.read_leases = options_.read_leases;
    service.shares_disk = true;
    service.cache_bytes = options_.metadata_cache_mib << 20;
    transports_.push_back(network_->MakeTransport(service.node_id));
    metadata_.push_back(
        metadata::MakeMetadataService(std::move(service), transports_.back().get(), &date_));
    if (absl::Status status = metadata_.back()->Start(); !status.ok()) return status;
  }
  client_ = NewMetadataClient();
  watcher_ = std::make_unique<metadata::ClusterWatcher>(client_.get(), [this](const auto& state) {
    for (const auto& service : metadata_) service->FollowPlacement(*state);
  });
  return control::FormatCluster(*client_, cluster_id_);
}

absl::StatusOr<std::string> EmbeddedClusterImpl::Serve(
    Role role, NodeId node, int az, const std::function<void(calls::Server*)>& serve) {
  const auto security =
      MakeDevSecurity(options_.data_dir, authority_, {cluster_id_, AzName(az), role, node});
  if (!security.ok()) return security.status();
  calls::Server& server = *status_servers_.emplace_back(calls::MakeServer(*security));
  serve(&server);
  if (absl::Status status = server.Start(kAdminAddress); !status.ok()) return status;
  return absl::StrCat("127.0.0.1:", server.port());
}

// For `openefs cluster status` and `openefs fs`, which are other processes.
absl::Status EmbeddedClusterImpl::ServeStatus() {
  absl::StatusOr<tls::Credential> authority = MakeDevAuthority(options_.data_dir, *root_key_);
  if (!authority.ok()) return authority.status();
  authority_ = *std::move(authority);
  auto security =
      MakeDevSecurity(options_.data_dir, authority_, {cluster_id_, AzName(0), Role::kControl, 1});
  if (!security.ok()) return security.status();
  control_security_ = *std::move(security);
  std::vector<RoleAddress> addresses;
  for (int az = 0; az < options_.azs; ++az) {
    const auto node = static_cast<NodeId>(az + 1);
    const auto address = Serve(Role::kMetadata, node, az, [&](calls::Server* server) {
      metadata::ServeMetadata(metadata_[az].get(), server);
    });
    if (!address.ok()) return address.status();
    status_addresses_[node] = *address;
    addresses.push_back({node, AzName(az), status_addresses_[node]});
  }
  return WriteRoleAddresses(options_.data_dir, addresses);
}

absl::Status EmbeddedClusterImpl::StartDataNodes() {
  for (int az = 0; az < options_.azs; ++az) {
    for (int i = 0; i < options_.datanodes_per_az; ++i) {
      datastore::DataNodeOptions node;
      node.node_id = static_cast<NodeId>(data_nodes_.size() + 1);
      node.az = AzName(az);
      node.directory = RoleDirectory(az, absl::StrCat("datanode-", i + 1));
      node.cluster_id = cluster_id_;
      absl::StatusOr<std::unique_ptr<datastore::DataNode>> opened = datastore::OpenDataNode(node);
      if (!opened.ok()) return opened.status();
      pb::DataNode self;
      self.set_node_id(node.node_id);
      self.set_az(node.az);
      self.set_store_id((*opened)->store_id());
      datastore::DataNode* const raw = opened->get();
      data_nodes_[node.node_id] = *std::move(opened);
      // For `openefs fsck --data`, which is another process too.
      const auto address = Serve(Role::kDataNode, node.node_id, az, [raw](calls::Server* server) {
        datastore::ServeDataNode(raw, server);
      });
      if (!address.ok()) return address.status();
      self.set_address(*address);
      agents_.push_back(std::make_unique<DataNodeAgent>(client_.get(), cluster_id_, std::move(self),
                                                        [raw] { return raw->Status(); }));
    }
  }
  return absl::OkStatus();
}

absl::Status EmbeddedClusterImpl::BootstrapCluster() {
  control::BootstrapOptions bootstrap;
  bootstrap.cluster_id = cluster_id_;
  bootstrap.data_nodes = static_cast<int>(data_nodes_.size());
  bootstrap.keys = {root_key_.get(), kms_.get()};
  bootstrap.any_source_port = true;  // `dev` runs without root, and behind forwarded ports
  const auto made = control::Bootstrap(*client_, bootstrap);
  if (!made.ok()) return made.status();
  // All replicas are this program, whatever build has made the directory.
  const auto state = control::GetClusterState(*client_);
  if (!state.ok()) return state.status();
  std::vector<GroupId> groups = control::NamespaceGroups(*state);
  groups.push_back(kSystemGroup);
  for (const GroupId group : groups) {
    const absl::Status raised = control::RaiseRules(*client_, group, metadata::kNewestRules);
    if (!raised.ok()) return raised;
  }
  return absl::OkStatus();
}

// The cluster serves without a store too.
absl::Status EmbeddedClusterImpl::SetBackupStore() {
  if (!options_.backup_store) return absl::OkStatus();
  metadata::RecordStore records(client_.get());
  const absl::Status set = SetDevBackupStore(records, *root_key_, cluster_id_, options_.data_dir);
  if (!set.ok()) Log(LogLevel::kWarning, "cli.no_backup_store", {{"error", set.ToString()}});
  return absl::OkStatus();
}

absl::Status EmbeddedClusterImpl::StartControl() {
  control_blobs_ = WithBucketForWriting(NewBlobClient(), client_.get(), root_key_, "1");
  control_ = std::make_unique<control::ControlRole>(
      client_.get(), control_blobs_.get(), ConnectDirectly(), root_key_, kms_, SystemClock::Get(),
      SystemRandom::Get(), control::JobRunnerOptions{.is_only_runner = true}, "",
      [this](auto signal) {
        return std::make_unique<control::ReplicaAdmin>(status_addresses_, control_security_,
                                                       nullptr, signal);
      });
  store_prober_ = std::make_unique<control::StoreProber>(client_.get(), root_key_, "dev");
  notifier_ = std::make_unique<control::Notifier>(
      client_.get(), control::MetadataNodes(status_addresses_, control_security_),
      ConnectDirectly(), control::NotifierOptions{root_key_});
  if (metrics_ != nullptr) {
    health_ = std::make_unique<control::HealthMetrics>(
        client_.get(), control::MetadataNodes(status_addresses_, control_security_),
        ConnectDirectly());
  }
  return absl::OkStatus();
}

absl::Status EmbeddedClusterImpl::StartApi() {
  if (options_.api_listen.empty()) return absl::OkStatus();
  control::Network network =
      control::MakeNetwork(cluster_id_, RoleConfig().region, subnets_, options_.nfs_port);
  if (options_.kms) network.kms = options_.kms->endpoint;
  api_ = std::make_unique<ApiRole>(
      client_.get(), [addresses = status_addresses_] { return addresses; }, control_security_,
      network, options_.api_limits, root_key_, kms_,
      control::FileDataAccess{control_blobs_.get(), control_->data_keys()},
      ListenAt(options_.api_listen, options_.api_proxies));
  if (absl::Status started = api_->Start(); !started.ok()) return started;
  // So that commands find it as soon as the lines below are printed.
  metadata::RecordStore records(client_.get());
  if (auto claimed = metadata::ClaimForRootKey(records, *root_key_); !claimed.ok()) return claimed;
  if (auto published = control::PublishNetwork(records, network); !published.ok()) return published;
  const auto key = options_.access_key_id.empty()
                       ? control::FindOrMakeAccessKey(records, root_key_.get(), {.user = "admin"})
                       : control::PutAccessKey(records, root_key_.get(), options_.access_key_id,
                                               options_.secret_access_key);
  if (!key.ok()) return key.status();
  console_url_ = ApiUrl(options_.api_listen) + "/console/";
  api_line_ = ApiLine(options_.api_listen, network.region, *key);
  return absl::OkStatus();
}

// Address i belongs to AZ i mod azs; by default each AZ has its own and the first also 127.0.0.1.
std::vector<std::vector<std::string>> EmbeddedClusterImpl::AddressesByAz() const {
  std::vector<std::vector<std::string>> by_az(options_.azs);
  if (!options_.listen.empty()) {
    for (size_t i = 0; i < options_.listen.size(); ++i) {
      by_az[i % by_az.size()].push_back(options_.listen[i]);
    }
    return by_az;
  }
  for (int az = 0; az < options_.azs; ++az) {
    by_az[az].push_back(absl::StrCat("127.0.", az + 1, ".1"));
  }
  by_az[0].push_back("127.0.0.1");
  return by_az;
}

// Whose mount targets the front-end of a zone listens for: its own. One that listens on all
// addresses leaves none to the others.
std::vector<std::string> EmbeddedClusterImpl::ZonesServedBy(
    int az, const std::vector<std::vector<std::string>>& addresses) const {
  const auto takes_all =
      std::find_if(addresses.begin(), addresses.end(), [](const std::vector<std::string>& of_zone) {
        return std::any_of(of_zone.begin(), of_zone.end(), IsAnyAddress);
      });
  if (takes_all == addresses.end()) return {AzName(az)};
  std::vector<std::string> zones;
  if (takes_all - addresses.begin() != az) return zones;
  for (int each = 0; each < options_.azs; ++each) zones.push_back(AzName(each));
  return zones;
}

absl::Status EmbeddedClusterImpl::StartFrontEnds() {
  io_ = std::make_unique<rpc::IoPool>(UsableProcessors());
  const auto cache = std::make_shared<datastore::BlobCache>(options_.read_cache_mib << 20);
  const std::vector<std::vector<std::string>> addresses = AddressesByAz();
  for (int az = 0; az < options_.azs; ++az) {
    nfs4::FrontEndOptions options;
    options.listen = addresses[az];
    options.port = static_cast<uint16_t>(options_.nfs_port);
    if (options_.tunnel_port != 0) options.tunnel_port = options_.tunnel_port;
    options.az = AzName(az);
    options.serve_mount_targets = ZonesServedBy(az, addresses);
    if (options.listen.empty() && options.serve_mount_targets.empty()) continue;
    if (options_.dns_port != 0) options.dns.listen = addresses[az];
    options.dns.port = static_cast<uint16_t>(options_.dns_port);
    options.dns.required = options_.dns_required;
    options.root_key = root_key_;
    options.outside_kms = kms_;
    options.lease_ms = options_.lease_seconds * 1000;
    options.tcp_congestion_control = options_.tcp_congestion_control;
    options.read_delegations = options_.read_delegations;
    options.lease_cache_bytes = DefaultLeaseCacheBytes() / addresses.size();
    front_end_clients_.push_back(NewMetadataClient(FrontEndMetadataOptions()));
    metadata::MetadataClient* const client = front_end_clients_.back().get();
    front_end_blobs_.push_back(datastore::MakeCachingBlobClient(
        WithBucketForReading(NewBlobClient(FrontEndBlobOptions()), client,
                             metadata::MakeVault(client, root_key_), "in " + AzName(az)),
        cache));
    front_ends_.push_back(nfs4::MakeFrontEnd(std::move(options), io_.get(), client,
                                             front_end_blobs_.back().get(), SystemClock::Get()));
    if (absl::Status status = front_ends_.back()->Start(); !status.ok()) return status;
  }
  const std::string shown = options_.listen.empty() ? "127.0.0.1" : options_.listen.front();
  mount_line_ = MountLine(IsAnyAddress(shown) ? "127.0.0.1" : shown, options_.nfs_port);
  return absl::OkStatus();
}

absl::Status EmbeddedClusterImpl::StartMetrics() {
  if (options_.metrics_listen.empty()) return absl::OkStatus();
  absl::StatusOr<std::unique_ptr<metrics::MetricsServer>> server =
      metrics::StartMetricsServer(options_.metrics_listen);
  if (!server.ok()) return server.status();
  metrics_ = *std::move(server);
  return absl::OkStatus();
}

absl::Status EmbeddedClusterImpl::Start() {
  using Step = absl::Status (EmbeddedClusterImpl::*)();
  // What may fail on the user's account (a taken port) comes before what takes time.
  constexpr Step kSteps[] = {
      &EmbeddedClusterImpl::PlanSubnets,      &EmbeddedClusterImpl::OpenDirectory,
      &EmbeddedClusterImpl::StartMetrics,     &EmbeddedClusterImpl::StartMetadata,
      &EmbeddedClusterImpl::ServeStatus,      &EmbeddedClusterImpl::StartDataNodes,
      &EmbeddedClusterImpl::BootstrapCluster, &EmbeddedClusterImpl::SetBackupStore,
      &EmbeddedClusterImpl::StartFrontEnds,   &EmbeddedClusterImpl::StartControl,
      &EmbeddedClusterImpl::StartApi,
  };
  for (const Step step : kSteps) {
    if (absl::Status status = (this->*step)(); !status.ok()) return status;
  }
  if (metrics_ != nullptr)
    readiness_.emplace("dev", std::bind_front(CheckClusterAnswers, std::ref(*client_)));
  return absl::OkStatus();
}

void EmbeddedClusterImpl::Stop() {
  if (stopped_) return;
  stopped_ = true;
  readiness_.reset();
  std::vector<std::thread> stopping;  // each waits for its own requests
  for (auto& front_end : front_ends_) stopping.emplace_back([&] { front_end->Stop(); });
  for (std::thread& thread : stopping) thread.join();
  if (kms_ != nullptr) kms_->Stop();  // for which the API would wait
  api_.reset();
  store_prober_.reset();
  health_.reset();
  notifier_.reset();
  control_.reset();
  // Ends what a front-end still waits for, so that it can go.
  front_end_blobs_.clear();
  front_end_clients_.clear();
  front_ends_.clear();
  io_.reset();
  control_blobs_.reset();
  agents_.clear();
  watcher_.reset();
  client_.reset();
  for (auto& server : status_servers_) server->Stop();
  data_nodes_.clear();
  for (auto& service : metadata_) service->Stop();
  status_servers_.clear();
  metadata_.clear();
  transports_.clear();
  metrics_.reset();
}

}  // namespace

absl::StatusOr<std::unique_ptr<EmbeddedCluster>> StartEmbeddedCluster(
    const EmbeddedClusterOptions& options) {
  auto cluster = std::make_unique<EmbeddedClusterImpl>(options);
  if (absl::Status status = cluster->Start(); !status.ok()) return status;
  return cluster;
}

}  // namespace openefs::cli
