#include "server/front_end.h"

#include <unistd.h>

#include <chrono>
#include <thread>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "common/front_ends.h"
#include "common/limit_use.h"
#include "common/log.h"
#include "common/mutex.h"
#include "common/random.h"
#include "common/resource_limits.h"
#include "common/text.h"
#include "common/this_build.h"
#include "common/upgrade_hold.h"
#include "datastore/client/blob_client.h"
#include "metadata/client/cluster_watcher.h"
#include "metadata/client/finalization_watch.h"
#include "metadata/client/maintenance_windows.h"
#include "metadata/contract/features.h"
#include "metadata/contract/served_rules.h"
#include "server/dns/name_server.h"
#include "server/dns/name_table.h"
#include "server/exports/address_certificates.h"
#include "server/exports/address_keeper.h"
#include "server/exports/export_table.h"
#include "server/exports/front_end_agent.h"
#include "server/exports/mount_listeners.h"
#include "server/exports/server_names.h"
#include "server/exports/standby_zones.h"
#include "server/exports/tls_switch.h"
#include "server/exports/tunnel_program.h"
#include "server/nfs4/cache_tender.h"
#include "server/nfs4/lease_keeper.h"
#include "server/nfs4/lock_notifier.h"
#include "server/nfs4/nfs_program.h"
#include "server/nfs4/recaller.h"
#include "server/nfs4/rights_recaller.h"
#include "server/nfs4/services.h"
#include "server/probe/nfs_probe.h"
#include "server/rpc/server.h"
#include "server/traffic/grant_agent.h"
#include "server/traffic/meter_agent.h"

namespace openefs::nfs4 {
namespace {

// Between two looks for the first cluster state.
constexpr auto kStartPause = std::chrono::milliseconds(10);

constexpr auto kHandOverPause = std::chrono::milliseconds(AddressKeeper::kHandOverMs);

rpc::ServerOptions ServerOptionsOf(const FrontEndOptions& options) {
  rpc::ServerOptions server;
  server.addresses = options.listen;
  server.port = options.port;
  server.tunnel_port = options.tunnel_port;
  server.tunnel_only = options.tunnel_only;
  server.congestion_control = options.tcp_congestion_control;
  server.await_addresses = !options.mount_target_interface.empty();
  server.proxy_protocol_from = options.proxy_protocol_from;
  server.max_held_bytes = FitToMemoryLimit(server.max_held_bytes, 8);
  return server;
}

std::string HostName() {
  char name[256] = {};
  return ::gethostname(name, sizeof name - 1) == 0 ? ToValidUtf8(name) : "";
}

class FrontEndImpl final : public FrontEnd {
 public:
  FrontEndImpl(FrontEndOptions options, rpc::IoPool* io, metadata::MetadataClient* metadata,
               datastore::BlobClient* blobs, const Clock* clock)
      : options_(std::move(options)),
        io_(io),
        metadata_(metadata),
        blobs_(blobs),
        clock_(clock),
        server_(std::make_unique<rpc::TcpServer>(ServerOptionsOf(options_), io, clock)) {}

  ~FrontEndImpl() override {
    Stop();
    if (exports() != nullptr) exports()->Join();  // its thread uses the server
    // Requests use the services and exports to their end.
    server_ = nullptr;
    certificates_ = nullptr;
    lease_keeper_ = nullptr;
    recaller_ = nullptr;
    rights_recaller_ = nullptr;
    cache_tender_ = nullptr;
    probe_ = nullptr;
    watcher_ = nullptr;
  }

  absl::Status Start() override {
    if (absl::Status status = MakeKeeper(); !status.ok()) return status;
    if (absl::Status status = server_->Listen(); !status.ok()) return status;
    watcher_ = std::make_unique<metadata::ClusterWatcher>(
        metadata_, [this](const metadata::ClusterStatePtr& state) { TakeCluster(state); },
        metadata::ClusterWatcher::kPollMs, [this](int64_t time_ms) { blobs_->SetTime(time_ms); });
    blobs_->SetMapRefresher(watcher_->Refresher());
    if (!WaitForCluster()) return absl::UnavailableError("the metadata service does not answer");
    program_ = std::make_unique<NfsProgram>(services(), exports(),
                                            traffic::Depths{options_.io_depth_bytes});
    lease_keeper_ = std::make_unique<LeaseKeeper>(services(), io_);
    if (options_.read_delegations) {
      recaller_ = std::make_unique<Recaller>(services(), io_);
      rights_recaller_ = std::make_unique<RightsRecaller>(services(), exports(), io_);
      lock_notifier_ = std::make_unique<LockNotifier>(services(), io_);
      services()->UseLockNotifier(lock_notifier_.get());
    }
    if (options_.lease_cache_bytes != 0) {
      cache_tender_ = std::make_unique<CacheTender>(
          services(), io_,
          cache::LeaseCacheOptions{.max_bytes = options_.lease_cache_bytes, .zone = options_.az});
    }
    grants_ = std::make_unique<traffic::GrantAgent>(id_, &program_->flows(), metadata_, clock_);
    meters_ = std::make_unique<traffic::MeterAgent>(id_, &program_->flows(), metadata_);
    if (absl::Status status = StartDns(); !status.ok()) return status;
    certificates_ = MakeCertificates();
    server_->SetUpgrades(certificates_.get());
    tunnel_program_ = std::make_unique<TunnelProgram>(exports());
    server_->SetTunnelProgram(tunnel_program_.get());
    ServeOnceFinalized();
    probe_ = std::make_unique<NfsProbe>(services(), io_);
    agent_ = MakeAgent();
    Log(LogLevel::kInfo, "server.started",
        {{"az", options_.az}, {"port", port()}, {"tunnel_port", tunnel_port()}});
    return absl::OkStatus();
  }

  void Stop() override {
    if (std::exchange(stopped_, true)) return;
    finalization_.reset();
    if (cache_tender_ != nullptr) cache_tender_->cache().Leave();
    name_server_ = nullptr;
    agent_ = nullptr;
    // Others take the addresses now. Clients that are sent away before would come back here.
    const bool holds = keeper_ != nullptr && keeper_->held() > 0;
    if (holds) std::this_thread::sleep_for(kHandOverPause);
    if (watcher_ != nullptr) watcher_->Stop();
    if (exports() != nullptr) exports()->Stop();
    stop_->Stop();
    if (lease_keeper_ != nullptr) lease_keeper_->Stop();
    if (recaller_ != nullptr) recaller_->Stop();
    if (rights_recaller_ != nullptr) rights_recaller_->Stop();
    if (lock_notifier_ != nullptr) lock_notifier_->Stop();
    if (probe_ != nullptr) probe_->Stop();
    server_->Stop(options_.stop_grace_ms);
    if (holds) keeper_->DropAll();
    if (cache_tender_ != nullptr) AwaitReturnOfLeases();
    grants_ = nullptr;
    meters_ = nullptr;
    if (services() != nullptr) services()->Close();
  }

  uint16_t port() const override { return server_->port(); }
  uint16_t tunnel_port() const override { return server_->tunnel_port(); }

 private:
  // On the watcher's thread.
  void TakeCluster(const metadata::ClusterStatePtr& state) ABSL_LOCKS_EXCLUDED(mu_) {
    blobs_->SetClusterMap(metadata::MapOf(state));
    MutexLock lock(mu_);
    if (services_ == nullptr) {
      services_ =
          std::make_unique<Services>(metadata_, blobs_, clock_, options_.lease_ms, state->secrets(),
                                     options_.read_delegations, options_.recall_wait_ms);
      exports_ = MakeExports();
    }
    services_->free_space().SetClusterMap(metadata::MapOf(state));
    exports_->SetCluster(*state);
  }

  std::unique_ptr<ExportTable> MakeExports() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    const bool behind_balancer = !options_.proxy_protocol_from.empty();
    std::vector<std::string> configured = options_.listen;
    if (behind_balancer) configured.push_back("0.0.0.0");  // clients come to the balancer's own
    if (!options_.serve_mount_targets.empty() && !options_.tunnel_only) {
      const bool balancer_has_them = behind_balancer && options_.mount_target_interface.empty();
      listeners_ = std::make_shared<MountListeners>(options_.serve_mount_targets, balancer_has_them,
                                                    server_.get(), &services_->metadata(), clock_);
    }
    vault_ = MakeVault(&services_->metadata());
    tls_ = std::make_shared<TlsSwitch>(
        metadata::CertificateSource{options_.tls_certificate, options_.tls_key},
        options_.dns_suffix, server_.get(), vault_.get(), stop_);
    ServingPlace place = {options_.az, options_.listen, options_.mount_target_interface};
    if (options_.tunnel_only) place = {};
    return std::make_unique<ExportTable>(
        services_.get(), vault_.get(), stop_, options_.outside_kms, configured, server_->port(),
        std::move(place),
        [listeners = listeners_, standby = standby_, names = names_,
         tls = tls_](const std::vector<metadata::Record>& news) {
          names->Update(news);
          tls->Take(news);
          if (standby != nullptr) standby->Update(news);
          if (listeners != nullptr) listeners->Take(news);
        });
  }

  std::unique_ptr<AddressCertificates> MakeCertificates() ABSL_LOCKS_EXCLUDED(mu_) {
    AddressCertificates::Options options;
    options.names_of = [this](const std::string& address) { return NamesOf(address); };
    MutexLock lock(mu_);
    if (!options_.tls_certificate.empty() || !options_.tls_key.empty()) {
      options.given = [tls = tls_] { return tls->given_context(); };
    }
    return std::make_unique<AddressCertificates>(std::move(options), vault_.get(), clock_, stop_);
  }

  std::vector<std::string> NamesOf(const std::string& address) const {
    const auto to = exports()->DestinationOf(address).value_or(ExportTable::Destination());
    std::vector<std::string> host_names = options_.host_names;
    host_names.push_back(HostName());
    return ServerNames(address, to.file_system.id(), to.mount_target, exports()->Network(),
                       options_.dns_suffix, host_names);
  }

  metadata::VaultPtr MakeVault(metadata::MetadataClient* client) const {
    if (options_.vault_nodes == nullptr) return metadata::MakeVault(client, options_.root_key);
    return metadata::MakeRemoteVault(options_.vault_nodes);
  }

  absl::Status StartDns() {
    if (options_.dns.listen.empty()) return absl::OkStatus();
    const auto resolve = [this](const std::string& name, const std::string& client) {
      // With outdated records, an address may lead to another file system by now.
      if (!exports()->IsReady()) return dns::Resolution{dns::Resolution::kUnavailable};
      return names_->Resolve(name, client);
    };
    auto server = dns::StartNameServer(options_.dns, resolve);
    if (!server.ok()) return server.status();
    name_server_ = *std::move(server);
    return absl::OkStatus();
  }

  absl::Status MakeKeeper() {
    if (options_.mount_target_interface.empty()) return absl::OkStatus();
    auto host = MakeInterfaceAddresses(options_.mount_target_interface);
    if (!host.ok()) return host.status();
    standby_ = std::make_shared<StandbyZones>(options_.az, options_.mount_target_interface, clock_);
    keeper_ = std::make_unique<AddressKeeper>(
        id_, *std::move(host),
        [this](const std::set<std::string>& addresses, bool at_once) {
          server_->EndConnections(addresses, at_once);
        },
        clock_);
    return absl::OkStatus();
  }

  std::unique_ptr<FrontEndAgent> MakeAgent() {
    pb::FrontEnd self;
    self.set_id(id_);
    self.set_az(options_.az);
    self.set_known_rules(metadata::kKnownRules);
    *self.mutable_build() = ThisBuild();
    self.set_host(HostName());
    const auto& own = options_.host_names.empty() ? options_.listen : options_.host_names;
    if (!own.empty()) self.add_listen(own.front());
    for (const std::string& zone : options_.serve_mount_targets) self.add_zones(zone);
    self.set_holds_addresses(keeper_ != nullptr);
    self.set_tunnel_only(options_.tunnel_only);
    return std::make_unique<FrontEndAgent>(
        metadata_, clock_, std::move(self),
        [this](bool with_clients, pb::FrontEnd* now) { Describe(with_clients, now); },
        [this](const pb::FrontEndsResult& answer) {
          names_->SetLiveZones({answer.live_zones().begin(), answer.live_zones().end()});
          if (keeper_ != nullptr) KeepAddresses(answer);
          services()->free_space().Update(answer, exports()->Settings().df_usable_space());
          if (answer.want_probe()) probe_->Begin();
        });
  }

  void KeepAddresses(const pb::FrontEndsResult& answer) {
    if (answer.knows_orphaned_zones()) {
      for (const auto& orphaned : answer.orphaned_zones()) Listeners()->AddZone(orphaned.zone());
    }
    AddressKeeper::AddressesByZone by_zone = Listeners()->Addresses();
    std::vector<std::string> own;
    for (const std::string& zone : options_.serve_mount_targets) {
      own.insert(own.end(), by_zone[zone].begin(), by_zone[zone].end());
      by_zone.erase(zone);
    }
    keeper_->Take(answer, own, by_zone, Listeners()->NewAddresses(exports()->Network()));
  }

  void Describe(bool with_clients, pb::FrontEnd* self) const {
    // Otherwise the others take its part.
    self->set_holds_addresses(keeper_ != nullptr && keeper_->MayHold());
    if (keeper_ != nullptr) {
      self->set_held_addresses(static_cast<uint32_t>(keeper_->held()));
      self->set_lapsed_addresses(static_cast<uint32_t>(keeper_->lapsed()));
      self->set_repeated_lapses(keeper_->repeated_lapses());
    }
    self->set_in_maintenance(metadata::HasFrontEnd(exports()->Maintenance(), *self));
    if (standby_ != nullptr) {
      for (const std::string& zone : standby_->zones()) self->add_standby_zones(zone);
      for (const std::string& network : standby_->networks()) self->add_networks(network);
      for (const std::string& taken : keeper_->conflicts()) self->add_conflicting_addresses(taken);
    }
    const Load& load = services()->load();
    self->mutable_load()->set_requests(load.requests);
    self->mutable_load()->set_request_us(load.request_ns / 1'000);
    self->mutable_load()->set_read_bytes(load.read_bytes);
    self->mutable_load()->set_written_bytes(load.written_bytes);
    self->mutable_load()->set_connections(static_cast<uint32_t>(server_->connections()));
    AddLimits(self);
    self->mutable_build()->set_upgrade_hold(FindUpgradeHold());
    services()->name_clashes().Tell(self);
    program_->refused_mounts().Tell(self);
    // A client that has something mounted renews its lease within this time.
    program_->direct_mounts().Tell(clock_->MonotonicMs() - options_.lease_ms * 3 / 2, self);
    *self->mutable_probe() = probe_->Report();
    if (!with_clients) return;
    program_->clients().Tell(kMaxToldClients, self);
    program_->flows().Tell(self);
  }

  void AddLimits(pb::FrontEnd* self) const {
    const std::string scope = "the front-end on " + self->host();
    *self->add_limits() = LimitUseOf("connections", server_->connections(),
                                     rpc::ServerOptions().max_connections, scope);
    *self->add_limits() = FileDescriptorUse(scope);
    if (keeper_ != nullptr) {
      *self->add_limits() =
          LimitUseOf("floating_addresses", keeper_->weight(), AddressKeeper::kMostAddresses, scope);
    }
  }

  // Both null before the first state; constant from then on.
  Services* services() const ABSL_LOCKS_EXCLUDED(mu_) {
    MutexLock lock(mu_);
    return services_.get();
  }
  ExportTable* exports() const ABSL_LOCKS_EXCLUDED(mu_) {
    MutexLock lock(mu_);
    return exports_.get();
  }

  // Null where no mount targets are served.
  std::shared_ptr<MountListeners> Listeners() const ABSL_LOCKS_EXCLUDED(mu_) {
    MutexLock lock(mu_);
    return listeners_;
  }

  // Otherwise writers wait until the leases have expired.
  void AwaitReturnOfLeases() {
    constexpr auto kPatience = std::chrono::seconds(1);
    const auto deadline = std::chrono::steady_clock::now() + kPatience;
    while (!cache_tender_->cache().HasLeft() && std::chrono::steady_clock::now() < deadline) {
      std::this_thread::sleep_for(kStartPause);
    }
    cache_tender_->Stop();
  }

  // Until then, connections wait in the listeners' queues.
  void ServeOnceFinalized() {
    const auto serve = [this] { server_->Serve(program_.get()); };
    if (watcher_->Latest()->rules() >= metadata::kOldestServedRules) return serve();
    finalization_.emplace(metadata_, serve);
  }

  bool WaitForCluster() const {
    const int64_t deadline = clock_->MonotonicMs() + options_.start_patience_ms;
    while (exports() == nullptr || !exports()->complete()) {
      if (clock_->MonotonicMs() >= deadline) return false;
      std::this_thread::sleep_for(kStartPause);
    }
    return true;
  }

  const FrontEndOptions options_;
  rpc::IoPool* const io_;
  metadata::MetadataClient* const metadata_;
  datastore::BlobClient* const blobs_;
  const Clock* const clock_;
  const uint64_t id_ = SystemRandom::Get()->Next64();
  const std::shared_ptr<StopSignal> stop_ = std::make_shared<StopSignal>();
  const std::shared_ptr<dns::NameTable> names_ =
      std::make_shared<dns::NameTable>(options_.az, options_.dns_suffix, options_.dns.networks);

  mutable Mutex mu_;
  std::unique_ptr<Services> services_ ABSL_GUARDED_BY(mu_);
  metadata::VaultPtr vault_ ABSL_GUARDED_BY(mu_);
  std::shared_ptr<TlsSwitch> tls_ ABSL_GUARDED_BY(mu_);
  std::unique_ptr<ExportTable> exports_ ABSL_GUARDED_BY(mu_);
  std::shared_ptr<MountListeners> listeners_ ABSL_GUARDED_BY(mu_);

  // Of whoever starts and stops it.
  std::unique_ptr<metadata::ClusterWatcher> watcher_;
  std::optional<metadata::FinalizationWatch> finalization_;
  std::unique_ptr<NfsProgram> program_;
  std::unique_ptr<TunnelProgram> tunnel_program_;
  std::unique_ptr<LeaseKeeper> lease_keeper_;
  std::unique_ptr<Recaller> recaller_;               // null: clients get no delegations
  std::unique_ptr<RightsRecaller> rights_recaller_;  // likewise
  std::unique_ptr<LockNotifier> lock_notifier_;      // null: clients have no back channels
  std::unique_ptr<CacheTender> cache_tender_;        // null: it takes no leases
  std::unique_ptr<NfsProbe> probe_;
  std::unique_ptr<AddressCertificates> certificates_;
  std::unique_ptr<rpc::TcpServer> server_;
  std::unique_ptr<AddressKeeper> keeper_;  // null: this host has the addresses that it has
  std::shared_ptr<StandbyZones> standby_;  // null without a keeper
  std::unique_ptr<FrontEndAgent> agent_;
  std::unique_ptr<traffic::GrantAgent> grants_;
  std::unique_ptr<traffic::MeterAgent> meters_;
  std::unique_ptr<dns::NameServer> name_server_;  // null: no DNS
  bool stopped_ = false;
};

}  // namespace

std::unique_ptr<FrontEnd> MakeFrontEnd(FrontEndOptions options, rpc::IoPool* io,
                                       metadata::MetadataClient* metadata,
                                       datastore::BlobClient* blobs, const Clock* clock) {
  return std::make_unique<FrontEndImpl>(std::move(options), io, metadata, blobs, clock);
}

}  // namespace openefs::nfs4
