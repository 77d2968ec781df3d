#include "host/roles/api_role.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/clock.h"
#include "common/host_port.h"
#include "common/log.h"
#include "common/random.h"
#include "control/api/backup/actions.h"
#include "control/core/resources/added_subnets.h"
#include "control/core/resources/network.h"
#include "control/web/http/origin.h"
#include "host/connection/mount_line.h"
#include "host/connection/remote_blobs.h"
#include "host/setup/addresses.h"
#include "metadata/secrets/root_key_claim.h"
#include "metadata/secrets/vault.h"
#include "proto/efs_keys.h"

namespace openefs {
namespace {

// The metadata service may not be there yet, or have rules from before there were records.
constexpr int64_t kAgainMs = 1'000;

std::vector<control::ApiAction> AllActions() {
  std::vector<control::ApiAction> actions = control::EfsActions();
  const auto& own = control::OpenefsActions();
  actions.insert(actions.end(), own.begin(), own.end());
  const auto& backup = control::backup::AllActions();
  actions.insert(actions.end(), backup.begin(), backup.end());
  return actions;
}

}  // namespace

control::HttpServerOptions ListenAt(const std::string& address_and_port,
                                    std::vector<std::string> proxies) {
  control::HttpServerOptions http;
  http.proxies = std::move(proxies);
  http.addresses = {HostIn(address_and_port)};
  http.port = static_cast<uint16_t>(std::stoi(PortIn(address_and_port)));
  return http;
}

std::string ApiUrl(const std::string& address_and_port) {
  const std::string host = HostIn(address_and_port);
  return absl::StrCat(
      control::IsLoopbackClient(host) ? "http://" : "https://",
      JoinHostPort(IsAnyAddress(host) ? "127.0.0.1" : host, PortIn(address_and_port)));
}

// The region has two names: boto3 reads the long one, the SDKs for JavaScript and Java the short
// one.
std::string ApiLine(const std::string& address_and_port, const std::string& region,
                    const pb::EfsAccessKey& key) {
  const std::string url = ApiUrl(address_and_port);
  return absl::StrCat("export AWS_ENDPOINT_URL=", url,
                      url.starts_with("https:") ? " AWS_CA_BUNDLE=$PWD/openefs-ca.pem" : "",
                      " AWS_REGION=", region, " AWS_DEFAULT_REGION=", region,
                      " AWS_ACCESS_KEY_ID=", key.id(), " AWS_SECRET_ACCESS_KEY=", key.secret());
}

ApiRole::ApiRole(metadata::MetadataClient* client, const control::KnownAddresses& metadata_nodes,
                 calls::SecurityPtr security, control::Network network, const ApiLimits& limits,
                 RootKeyPtr root_key, metadata::KeyServicePtr outside_kms,
                 control::FileDataAccess data, control::HttpServerOptions http,
                 metadata::CertificateSource files)
    : network_(std::move(network)),
      limits_(limits),
      root_key_(std::move(root_key)),
      vault_(metadata::MakeVault(client, root_key_)),
      outside_kms_(std::move(outside_kms)),
      data_(data),
      records_(client),
      monitor_({client, control::MetadataNodes(metadata_nodes, security), RemoteDataNodes(security),
                stop_}),
      services_(ServicesFor(network_, *client)),
      certificate_{files.certificate_file, files.key_file,
                   NamesOfServer(http.addresses.front(), std::move(files.names)),
                   tls::ClientCertificates::kNone},
      server_(std::move(http), services_, AllActions()),
      network_records_(client, stop_) {}

ApiRole::~ApiRole() {
  stop_->Stop();
  publisher_.Stop();
}

// False: the metadata service does not take it yet.
bool ApiRole::Publish() {
  if (root_key_ != nullptr) {
    const absl::Status claimed = metadata::ClaimForRootKey(network_records_, *root_key_);
    if (absl::IsDataLoss(claimed)) {  // requests that need the key are refused with the same words
      Log(LogLevel::kError, "control.wrong_root_key", {{"error", std::string(claimed.message())}});
    } else if (!claimed.ok()) {
      return false;
    }
  }
  return control::PublishNetwork(network_records_, network_).ok();
}

void ApiRole::RefreshTls() {
  const absl::StatusOr<bool> made = tls_.Refresh(certificate_);
  if (made.value_or(false)) {
    told_of_tls_ = false;
    server_.SetTls(tls_.context());
  } else if (!made.ok() && !std::exchange(told_of_tls_, true)) {
    Log(LogLevel::kWarning,
        tls_.context() == nullptr ? "api.tls_unavailable" : "api.tls_not_renewed",
        {{"status", made.status().ToString()}});
  }
}

void ApiRole::FollowAddedSubnets(const std::vector<metadata::Record>& changed) {
  pb::EfsNetwork added;
  if (changed.empty() || !added.ParseFromString(changed.back().value)) return;
  const control::Network& current =
      extended_networks_.empty() ? network_ : extended_networks_.back();
  control::Network extended = control::WithAddedSubnets(current, added);
  const auto ranges = [](const control::Subnet& each) {
    return std::tie(each.cidr, each.ipv6_cidr);
  };
  if (std::ranges::equal(extended.subnets, current.subnets, {}, ranges, ranges)) return;
  const control::ApiServices services =
      ServicesFor(extended_networks_.emplace_back(std::move(extended)), services_.metadata);
  server_.Reconfigure(services, AllActions());
}

control::ApiServices ApiRole::ServicesFor(const control::Network& network,
                                          metadata::MetadataClient& client) {
  return {records_, network,   limits_,         *SystemClock::Get(), *SystemRandom::Get(),
          client,   &monitor_, root_key_.get(), outside_kms_.get(),  data_};
}

absl::Status ApiRole::Start() {
  if (absl::Status started = server_.Start(); !started.ok()) return started;
  publisher_.Start("api-publish", 0, [this, published = false]() mutable {
    published = published || Publish();
    if (published && !stop_->Stopped()) RefreshTls();
    return kAgainMs;
  });
  subnet_watcher_ = std::make_unique<metadata::RecordWatcher>(
      &services_.metadata, std::vector{efs_keys::AddedSubnets()},
      [this](const std::vector<metadata::Record>& changed) { FollowAddedSubnets(changed); });
  return absl::OkStatus();
}

}  // namespace openefs
