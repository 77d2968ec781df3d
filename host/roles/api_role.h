// The server of the EFS API with all that it needs, for a process that has a client of the metadata
// service.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/calls/security.h"
#include "common/crypto/root_key.h"
#include "common/periodic_worker.h"
#include "common/stop_signal.h"
#include "control/api/api_server.h"
#include "control/health/status/cluster_monitor.h"
#include "metadata/client/record_watcher.h"
#include "metadata/secrets/server_certificate.h"
#include "proto/efs.pb.h"

namespace openefs {

// "10.0.1.41:2999", as configurations have it.
control::HttpServerOptions ListenAt(const std::string& address_and_port,
                                    std::vector<std::string> proxies);

// With https:// unless it listens on loopback alone.
std::string ApiUrl(const std::string& address_and_port);

// What tells a shell's clients of Amazon EFS where the API is, and who they are.
std::string ApiLine(const std::string& address_and_port, const std::string& region,
                    const pb::EfsAccessKey& key);

class ApiRole {
 public:
  // `client` outlives it. `metadata_nodes` (host:port) are asked how the cluster is;
  // `security` null: in clear. `outside_kms`: where `network` names one. `files` may name a
  // certificate and its key; otherwise the cluster's authority certifies this host, and the
  // names in `files`.
  ApiRole(metadata::MetadataClient* client, const control::KnownAddresses& metadata_nodes,
          calls::SecurityPtr security, control::Network network, const ApiLimits& limits,
          RootKeyPtr root_key, metadata::KeyServicePtr outside_kms, control::FileDataAccess data,
          control::HttpServerOptions http, metadata::CertificateSource files = {});

  ~ApiRole();

  // One clear error for an address that cannot be used. What the network is like, and that there is
  // a root key, is said to the cluster as soon as it answers.
  absl::Status Start();
  uint16_t port() const { return server_.port(); }  // after Start

 private:
  control::ApiServices ServicesFor(const control::Network& network,
                                   metadata::MetadataClient& client);
  bool Publish();
  void RefreshTls();
  void FollowAddedSubnets(const std::vector<metadata::Record>& changed);

  const std::shared_ptr<StopSignal> stop_ = std::make_shared<StopSignal>();
  const control::Network network_;
  const ApiLimits limits_;
  const RootKeyPtr root_key_;
  const std::shared_ptr<metadata::Vault> vault_;
  const metadata::KeyServicePtr outside_kms_;
  const control::FileDataAccess data_;
  metadata::RecordStore records_;
  control::ClusterMonitor monitor_;
  const control::ApiServices services_;
  const metadata::CertificateSource certificate_;
  metadata::ServerCertificate tls_{vault_.get(), stop_};  // the publisher's
  bool told_of_tls_ = false;                              // that it does not work
  // One for each change of the subnets. Requests in flight may use an older one.
  std::deque<control::Network> extended_networks_;
  control::ApiServer server_;
  std::unique_ptr<metadata::RecordWatcher> subnet_watcher_;
  metadata::RecordStore network_records_;
  PeriodicWorker publisher_;  // last: it uses the rest
};

}  // namespace openefs
