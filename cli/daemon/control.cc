// `openefs control`: the background jobs, and the API where it is asked for.
#include <CLI/CLI.hpp>
#include <boost/asio/ip/host_name.hpp>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/input/command.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/host_port.h"
#include "common/random.h"
#include "common/text.h"
#include "control/backup/service/store_prober.h"
#include "control/cluster/groups/jobs.h"
#include "control/cluster/nodes/replica_admin.h"
#include "control/core/resources/network.h"
#include "control/health/notices/notifier.h"
#include "control/health/status/health_metrics.h"
#include "control/role/control_role.h"
#include "control/web/outside_kms/outside_kms.h"
#include "host/connection/bucket_blobs.h"
#include "host/connection/mount_line.h"
#include "host/connection/remote_blobs.h"
#include "host/roles/api_role.h"
#include "host/roles/readiness_checks.h"
#include "host/roles/role_process.h"
#include "host/setup/node_location.h"

namespace openefs::cli {
namespace {

// Those of the configuration may all be gone by the time that this process gets the job.
control::ConnectReplicas ReplicasOf(control::KnownAddresses known, calls::SecurityPtr security) {
  return [known = std::move(known), security = std::move(security)](auto signal) {
    return std::make_unique<control::ReplicaAdmin>(control::MetadataNodes(known, security), signal);
  };
}

control::NotifierOptions NotifierOptionsOf(const RoleConfig& config, RootKeyPtr root_key) {
  control::NotifierOptions options{std::move(root_key)};
  const std::string host = ToValidUtf8(AdvertisedHost(config));
  const bool is_reachable =
      !config.api_listen.empty() && !IsAnyAddress(host) && host != "127.0.0.1" && host != "::1";
  if (is_reachable) options.api_address = JoinHostPort(host, PortIn(config.api_listen));
  if (!config.members_file.empty()) options.cache_file = config.members_file + ".notices";
  return options;
}

// Only a certificate gives a control node a number.
std::string ControlNodeName(const RoleConfig& config, const calls::SecurityPtr& security) {
  boost::system::error_code nameless;
  const std::string host = boost::asio::ip::host_name(nameless);
  if (security != nullptr && security->self().node_id != 0)
    return absl::StrCat(security->self().node_id, " on ", host);
  return config.api_listen.empty() ? host : absl::StrCat(config.api_listen, " on ", host);
}

class ControlProcess final : public RunningRole {
 public:
  ControlProcess(const RoleConfig& config, calls::SecurityPtr security, RootKeyPtr root_key)
      : security_(std::move(security)),
        client_(ConnectToMetadata(config, security_)),
        blobs_(WithBucketForWriting(MakeRemoteBlobClient(security_, {}, client_->router()),
                                    client_.get(), root_key, ControlNodeName(config, security_))),
        root_key_(std::move(root_key)),
        kms_(config.kms ? std::make_shared<control::OutsideKms>(*config.kms) : nullptr),
        store_prober_(client_.get(), root_key_, ControlNodeName(config, security_)),
        control_(client_.get(), blobs_.get(), RemoteDataNodes(security_), root_key_, kms_,
                 SystemClock::Get(), SystemRandom::Get(), {},
                 ReadSmallFile(config.cluster_ca).value_or(""),
                 ReplicasOf(client_->Addresses(), security_), &store_prober_),
        health_(client_.get(), {client_->Addresses(), security_}, RemoteDataNodes(security_)),
        notifier_(client_.get(), {client_->Addresses(), security_}, RemoteDataNodes(security_),
                  NotifierOptionsOf(config, root_key_)) {
    RegisterInBackground(registration_, client_.get(), config, security_);
  }

  ~ControlProcess() override {
    if (kms_ != nullptr) kms_->Stop();  // for which the API would wait
  }

  // Where the configuration asks for it.
  absl::Status StartApi(const RoleConfig& config) {
    if (config.api_listen.empty()) return absl::OkStatus();
    std::vector<control::ZoneSubnet> subnets;
    for (const SubnetConfig& subnet : config.subnets) subnets.push_back({subnet.az, subnet.cidr});
    control::Network network =
        control::MakeNetwork(config.cluster_id, config.region, subnets, config.nfs_port);
    if (config.kms) network.kms = config.kms->endpoint;
    metadata::CertificateSource certificate{config.tls_certificate, config.tls_key};
    certificate.names = config.api_names;
    if (!config.advertise.empty())
      certificate.names.insert(certificate.names.begin(), config.advertise);
    api_ = std::make_unique<ApiRole>(
        client_.get(), client_->Addresses(), security_, std::move(network), config.api_limits,
        root_key_, kms_, control::FileDataAccess{blobs_.get(), control_.data_keys()},
        ListenAt(config.api_listen, config.api_proxies), std::move(certificate));
    return api_->Start();
  }

  absl::Status Readiness(const std::shared_ptr<StopSignal>& signal) override {
    return CheckClusterAnswers(*client_, signal);
  }

 private:
  const calls::SecurityPtr security_;
  const std::unique_ptr<FollowingClient> client_;
  const std::unique_ptr<datastore::BlobClient> blobs_;
  const RootKeyPtr root_key_;
  const std::shared_ptr<control::OutsideKms> kms_;  // null: the cluster's own alone
  control::StoreProber store_prober_;
  control::ControlRole control_;
  control::HealthMetrics health_;
  control::Notifier notifier_;
  std::unique_ptr<ApiRole> api_;  // null: none
  PeriodicWorker registration_;
};

absl::StatusOr<std::unique_ptr<RunningRole>> StartControl(const RoleConfig& config,
                                                          const calls::SecurityPtr& security) {
  absl::StatusOr<RootKeyPtr> root_key = LoadRootKey(config.root_key_file);
  if (!root_key.ok()) return root_key.status();
  auto process = std::make_unique<ControlProcess>(config, security, *std::move(root_key));
  if (absl::Status started = process->StartApi(config); !started.ok()) return started;
  return process;
}

}  // namespace

void AddControlCommand(CLI::App& app, int* exit_code) {
  AddRoleCommand(app, Role::kControl,
                 "Run a control node: the API, the console, repair and garbage collection",
                 StartControl, exit_code);
}

}  // namespace openefs::cli
