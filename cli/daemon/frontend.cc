// `openefs frontend`: one NFS front-end.
#include <CLI/CLI.hpp>
#include <chrono>
#include <cstdlib>
#include <future>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/input/command.h"
#include "common/clock.h"
#include "common/ip_range.h"
#include "common/log.h"
#include "common/resource_limits.h"
#include "control/web/outside_kms/outside_kms.h"
#include "datastore/client/blob_cache.h"
#include "host/connection/bucket_blobs.h"
#include "host/connection/remote_blobs.h"
#include "host/roles/front_end_patience.h"
#include "host/roles/readiness_checks.h"
#include "host/roles/role_process.h"
#include "host/roles/shutdown.h"
#include "host/setup/node_location.h"
#include "server/front_end.h"

namespace openefs::cli {
namespace {

dns::Options DnsOptionsOf(const RoleConfig& config) {
  dns::Options options;
  // Without mount targets there are no names.
  if (config.dns_port == 0 || (config.tunnel_only && !config.dns_port.has_value())) return options;
  options.listen = config.dns_listen.empty() ? config.nfs_listen : config.dns_listen;
  options.port = config.dns_port.value_or(options.port);
  options.required = config.dns_port.has_value() || !config.dns_listen.empty();
  // Port 53 of a loopback address is left to the host's own resolver.
  const auto is_loopback = [](const std::string& address) {
    return address.starts_with("127.") || address == "::1";
  };
  if (!options.required) std::erase_if(options.listen, is_loopback);
  for (const SubnetConfig& network : config.dns_networks) {
    options.networks.push_back({*IpRange::Parse(network.cidr), network.az});
  }
  return options;
}

// Start waits for the cluster for up to 30 s. Until then nothing is served that a stop could save.
absl::Status StartUnlessStopped(nfs4::FrontEnd& front_end) {
  constexpr auto kPollTime = std::chrono::milliseconds(100);
  auto started = std::async(std::launch::async, [&front_end] { return front_end.Start(); });
  while (started.wait_for(kPollTime) != std::future_status::ready) {
    if (ShutdownSignalled()) std::_Exit(0);
  }
  return started.get();
}

class FrontEndRole final : public RunningRole {
 public:
  ~FrontEndRole() override {
    registration_.Stop();
    front_end_->Stop();
    // What a request still waits for ends with the clients, and then the front-end can go.
    blobs_.reset();
    client_.reset();
  }

  absl::Status Start(const RoleConfig& config, const calls::SecurityPtr& security) {
    client_ = ConnectToMetadata(config, security, FrontEndMetadataOptions());
    nfs4::FrontEndOptions options;
    options.listen = config.nfs_listen;
    if (!config.advertise.empty()) options.host_names = {config.advertise};
    options.port = config.nfs_port;
    if (config.tunnel_port != 0) options.tunnel_port = config.tunnel_port;
    options.tunnel_only = config.tunnel_only;
    options.az = config.az;
    options.serve_mount_targets = {config.az};
    options.mount_target_interface = config.mount_target_interface;
    for (const std::string& range : config.proxy_protocol_from) {
      options.proxy_protocol_from.push_back(*IpRange::Parse(range));  // LoadRoleConfig has checked
    }
    options.tls_certificate = config.tls_certificate;
    options.tls_key = config.tls_key;
    options.dns_suffix = config.dns_suffix;
    options.dns = DnsOptionsOf(config);
    absl::StatusOr<RootKeyPtr> root_key = LoadRootKey(config.root_key_file);
    if (!root_key.ok()) return root_key.status();
    options.root_key = *std::move(root_key);
    if (security != nullptr) options.vault_nodes = client_->Channels();
    if (security != nullptr && options.root_key != nullptr) {
      Log(LogLevel::kWarning, "cli.needless_root_key",
          {{"why", "front-ends do not use root_key_file: remove it from the configuration"}});
    }
    if (config.kms) options.outside_kms = std::make_shared<control::OutsideKms>(*config.kms);
    options.lease_ms = config.lease_seconds * 1000;
    options.tcp_congestion_control = config.tcp_congestion_control;
    options.io_depth_bytes = config.io_depth_bytes;
    options.read_delegations = config.read_delegations;
    options.lease_cache_bytes = config.lease_cache_bytes;
    blobs_ = MakeBlobs(config, security, options.root_key);
    front_end_ = nfs4::MakeFrontEnd(std::move(options), &io_, client_.get(), blobs_.get(),
                                    SystemClock::Get());
    RegisterInBackground(registration_, client_.get(), config, security);
    return StartUnlessStopped(*front_end_);
  }

  absl::Status Readiness(const std::shared_ptr<StopSignal>& signal) override {
    return CheckClusterAnswers(*client_, signal);
  }

 private:
  std::unique_ptr<datastore::BlobClient> MakeBlobs(const RoleConfig& config,
                                                   const calls::SecurityPtr& security,
                                                   const RootKeyPtr& root_key) {
    metadata::VaultPtr vault = security != nullptr ? metadata::MakeRemoteVault(client_->Channels())
                                                   : metadata::MakeVault(client_.get(), root_key);
    datastore::BlobClientOptions blob_options = FrontEndBlobOptions();
    blob_options.az = config.az;
    return datastore::MakeCachingBlobClient(
        WithBucketForReading(MakeRemoteBlobClient(security, blob_options, client_->router()),
                             client_.get(), std::move(vault),
                             absl::StrCat(AdvertisedHost(config), " in ", config.az)),
        std::make_shared<datastore::BlobCache>(config.read_cache_bytes));
  }

  rpc::IoPool io_{UsableProcessors()};
  std::unique_ptr<nfs4::FrontEnd> front_end_;
  std::unique_ptr<FollowingClient> client_;
  std::unique_ptr<datastore::BlobClient> blobs_;
  PeriodicWorker registration_;
};

absl::StatusOr<std::unique_ptr<RunningRole>> StartFrontEnd(const RoleConfig& config,
                                                           const calls::SecurityPtr& security) {
  auto role = std::make_unique<FrontEndRole>();
  if (absl::Status status = role->Start(config, security); !status.ok()) return status;
  return role;
}

}  // namespace

void AddFrontendCommand(CLI::App& app, int* exit_code) {
  AddRoleCommand(app, Role::kFrontend, "Run an NFS front-end", StartFrontEnd, exit_code);
}

}  // namespace openefs::cli
