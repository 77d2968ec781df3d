// A whole cluster in this process over simulated AZs: what `openefs dev` runs. Roles call each
// other directly; they are assembled as in separate processes (role_environment.h).
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "common/config/role_config.h"
#include "host/connection/remarks.h"

namespace openefs {

struct EmbeddedClusterOptions {
  std::string data_dir = "openefs-data";
  std::string root_key_file;       // empty: one beside data_dir
  std::optional<KmsSettings> kms;  // that file systems get their keys from; none: the cluster's own
  std::vector<std::string> listen;  // empty: 127.0.<az>.1 for each AZ, and 127.0.0.1
  int nfs_port = 2049;
  int tunnel_port = 0;        // on the NFS addresses; 0: none
  int dns_port = 5300;        // on the NFS addresses; 0: no DNS
  bool dns_required = false;  // otherwise a busy port is only logged
  int azs = 3;
  int datanodes_per_az = 2;
  int lease_seconds = 60;
  int days_ahead = 0;                                       // of the cluster's time
  bool read_leases = true;                                  // all replicas read the same clock
  uint64_t read_cache_mib = DefaultReadCacheBytes() >> 20;  // of all front-ends together; 0: none
  std::string tcp_congestion_control = RoleConfig().tcp_congestion_control;
  bool read_delegations = RoleConfig().read_delegations;
  uint64_t metadata_cache_mib =
      DefaultMetadataCacheBytes() >> 20;          // of all metadata replicas together
  std::string metrics_listen = "127.0.0.1:9490";  // empty: none
  std::string api_listen = "127.0.0.1:2999";      // empty: none
  std::vector<std::string> api_proxies;
  bool backup_store = true;  // sets a default one beside data_dir
  ApiLimits api_limits;
  // Addresses that this machine has and mount targets get, shared out among the zones. Empty:
  // 127.<az>.0.0/16 for each AZ.
  std::string subnet;
  // The key with which clients call the API. Empty: the first one there is, made if there is none.
  std::string access_key_id;
  std::string secret_access_key;
};

class EmbeddedCluster {
 public:
  virtual ~EmbeddedCluster() = default;  // stops, as Stop

  // The exact command that mounts it on this machine.
  virtual const std::string& mount_line() const = 0;
  // The settings with which Amazon EFS's clients call its API, for a shell; empty without an API.
  virtual const std::string& api_line() const = 0;
  // Address of the console for a browser, which wants the key of that line; empty without an API.
  virtual const std::string& console_url() const = 0;

  // Front-ends first, so that nothing is answered that is not durable.
  virtual void Stop() = 0;
};

// Returns when it serves. One clear error for a taken port, a directory that cannot be used, is of
// another version or shape, or is in use by another process.
absl::StatusOr<std::unique_ptr<EmbeddedCluster>> StartEmbeddedCluster(
    const EmbeddedClusterOptions& options, Remarks* remarks);

}  // namespace openefs
