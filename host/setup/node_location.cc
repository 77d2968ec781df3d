#include "host/setup/node_location.h"

#include <boost/asio/ip/host_name.hpp>
#include <string>

#include "common/host_port.h"
#include "common/text.h"
#include "control/cluster/membership/host_inventory.h"
#include "host/setup/addresses.h"

namespace openefs {
namespace {

constexpr int64_t kRegisterRetryMs = 5'000;

std::string ListenAddressOf(const RoleConfig& config) {
  if (config.role == Role::kFrontend) {
    return HostPort(config.nfs_listen.front(),
                    config.tunnel_only ? config.tunnel_port : config.nfs_port);
  }
  return config.role == Role::kControl ? config.api_listen : config.calls_listen;
}

}  // namespace

absl::Status RegisterOwnLocation(metadata::RecordStore& records, const RoleConfig& config,
                                 NodeId node) {
  const std::string listen = ListenAddressOf(config);
  const std::string bound = HostIn(listen);
  const bool is_wildcard = bound == "0.0.0.0" || bound == "::";
  const bool is_private = listen.empty() || bound == "127.0.0.1" || bound == "::1";
  absl::StatusOr<std::string> own = bound;
  if (!is_private && AdvertisedHost(config) != bound) {
    own = AdvertisedHost(config);
  } else if (is_wildcard || is_private) {
    own = FindOwnAddress(config.metadata_nodes.front().address);
  }
  if (!own.ok()) return own.status();
  // By default `host` comes from calls_listen, which a front-end or control node does not use.
  const bool is_named = !config.host.empty() && config.host != HostIn(config.calls_advertise);
  pb::NodeLocation location;
  location.set_az(ToValidUtf8(config.az));
  location.set_host(ToValidUtf8(is_named ? config.host : *own));
  if (!is_private) location.set_address(HostPort(ToValidUtf8(*own), std::stoi(PortIn(listen))));
  boost::system::error_code nameless;
  location.set_machine(ToValidUtf8(boost::asio::ip::host_name(nameless)));
  location.set_directory(config.data_dir);
  return control::RegisterNodeLocation(records, {config.role, node}, location);
}

void RegisterInBackground(PeriodicWorker& worker, metadata::MetadataClient* client,
                          const RoleConfig& config, const calls::SecurityPtr& security) {
  if (security == nullptr || security->self().node_id == 0) return;
  worker.Start("register", 0,
               [client, config, node = security->self().node_id, stop = worker.signal()] {
                 metadata::RecordStore records(client, stop);
                 return RegisterOwnLocation(records, config, node).ok() ? PeriodicWorker::kFinished
                                                                        : kRegisterRetryMs;
               });
}

}  // namespace openefs
