// The configuration file of one role: `openefs metadata|datanode|frontend|control --config FILE`.
// YAML, read strictly. One file may serve several roles of a host: each takes the keys it needs.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "common/config/api_limits.h"
#include "common/config/kms_settings.h"
#include "common/election_timeout.h"
#include "common/ids.h"
#include "common/log.h"
#include "common/role.h"

namespace openefs {

struct MetadataNodeConfig {
  NodeId id = 0;
  std::string az;
  std::string address;      // host:port of its calls_listen, as others reach it
  uint64_t generation = 0;  // of `address`: it grows when the node moves, and the highest counts
};

struct SubnetConfig {
  std::string az;
  std::string cidr;  // "10.0.1.0/24"
};

// Of a front-end: what a busy directory of files is read from again and again, and little beside a
// host's memory.
inline constexpr uint64_t kUsualReadCacheBytes = uint64_t{256} << 20;

// Of a metadata node: half for blocks of tables, half for rows that readers met. An inode and a
// name take some 250 bytes there, so that a directory of a million files stays in memory.
inline constexpr uint64_t kUsualMetadataCacheBytes = uint64_t{512} << 20;

// The two above, or less under a cgroup's memory limit.
uint64_t DefaultReadCacheBytes();
uint64_t DefaultMetadataCacheBytes();
uint64_t DefaultLeaseCacheBytes();  // 64 MiB, or less in the same way
uint64_t DefaultFsckMemoryBytes();  // 256 MiB, or less in the same way
inline constexpr uint64_t kMinFsckMemoryBytes = uint64_t{8} << 20;

// Every key has the name of its member. docs/operators/configuration.md has the same list for
// operators.
struct RoleConfig {
  Role role = Role::kMetadata;
  // All roles.
  std::string cluster_id;                          // 16 bytes, 32 hex digits in the file; required
  std::string az;                                  // required
  std::vector<MetadataNodeConfig> metadata_nodes;  // 1 to kMaxMetadataNodes; required
  // Where the process keeps the metadata nodes that it hears of, for its next start; absolute.
  // Empty: nowhere. Not for metadata nodes, which know each other from their own store.
  std::string members_file;
  std::string metrics_listen;            // host:port; empty: no metrics
  LogLevel log_level = LogLevel::kInfo;  // debug, info, warning, error
  // What the process proves itself with to the others (common/calls/security.h); all absolute.
  // Without the first and the last, which belong together, calls between roles are in clear.
  std::string certificate;      // PEM, with the key unless the next one names its file
  std::string certificate_key;  // PEM
  std::string cluster_ca;       // PEM: whose certificates the others must have
  // metadata, frontend, control: the same on all of them.
  std::string root_key_file;     // common/crypto/root_key.h; absolute; empty: nothing is encrypted
  bool allow_plaintext = false;  // the role starts without a certificate or the root key
  // frontend, control: the same on all of them.
  std::optional<KmsSettings> kms;  // that file systems get their keys from; none: the cluster's own
  // frontend, control: the name or address of this host for others; empty: where it listens.
  std::string advertise;
  // metadata, datanode: required.
  NodeId node_id = 0;           // unique among nodes of its role
  std::string data_dir;         // absolute
  std::string calls_listen;     // host:port
  std::string calls_advertise;  // host:port under which others reach it; calls_listen if left out
  // frontend.
  std::vector<std::string> nfs_listen;  // numeric addresses; required
  uint16_t nfs_port = 2049;
  uint16_t tunnel_port = 0;  // where the client's certificate selects the file system; 0: none
  bool tunnel_only = false;  // nothing listens at nfs_port
  std::string mount_target_interface;  // gets the addresses of mount targets; empty: none does
  uint64_t read_cache_bytes = DefaultReadCacheBytes();    // memory for file data; 0: none
  uint64_t io_depth_bytes = 0;                            // of large I/O in flight; 0: by cores
  std::string tcp_congestion_control = "cubic";           // "system": what the system uses
  uint64_t lease_cache_bytes = DefaultLeaseCacheBytes();  // for leased metadata; 0: no leases
  bool read_delegations = true;                           // for clients that read again and again
  std::string tls_certificate;  // PEM files, also of the API; empty: the cluster's authority makes
                                // a certificate,
  std::string tls_key;
  std::vector<std::string> proxy_protocol_from;  // ranges of addresses that balancers have
  std::string dns_suffix;  // for "*.efs.REGION.SUFFIX", beside the one of "amazonaws.com"
  std::vector<std::string> dns_listen;     // numeric addresses; empty: nfs_listen
  std::optional<uint16_t> dns_port;        // 0: no DNS; unset: 53, if it is free
  std::vector<SubnetConfig> dns_networks;  // the zones of clients; the first match counts
  // control: the API that Amazon EFS's clients call.
  std::string api_listen;             // host:port; empty: none
  std::string region = "us-east-1";   // as clients call it
  std::vector<SubnetConfig> subnets;  // where mount targets get their addresses
  // Further names or addresses in the API's certificate, such as that of a load balancer.
  std::vector<std::string> api_names;
  std::vector<std::string> api_proxies;  // ranges of addresses whose X-Forwarded-* fields count
  ApiLimits api_limits;
  // metadata, frontend: the same on all of them.
  int64_t lease_seconds = 60;
  // metadata: only voters that have it on count towards a lease.
  bool read_leases = true;
  // metadata.
  int64_t election_timeout_ms = kMinElectionTimeoutMs;
  bool joins = false;      // a new node makes itself a member; otherwise somebody else does
  std::string mirror_dir;  // for a second copy while this node is the only voter; absolute
  uint64_t metadata_cache_bytes = DefaultMetadataCacheBytes();  // of table blocks and rows
  uint64_t fsck_memory_bytes = DefaultFsckMemoryBytes();        // of an online check
  // datanode.
  std::string host;  // what fails as a whole; if left out, the host part of calls_advertise
  std::vector<std::string> storage_classes;  // the key is `class`; empty: all
  std::string index_dir;                     // absolute; empty: the index is in data_dir
  uint32_t read_depth = 0;                   // reads that the disk gets at once; 0: by its kind
  uint64_t segment_bytes = uint64_t{64} << 20;
  uint64_t reserve_bytes = uint64_t{256} << 20;  // free space that is never used

  std::string path;  // not a key: the file that was read; empty: none was
};

inline constexpr size_t kMaxMetadataNodes = 9;  // three per AZ: more makes every commit slower
inline constexpr int64_t kMinLeaseSeconds = 1;
inline constexpr int64_t kMaxLeaseSeconds = 3'600;

// INVALID_ARGUMENT for anything that is not as it should be: one line that names the file, the line
// and the key. NOT_FOUND or INTERNAL when the file cannot be read.
absl::StatusOr<RoleConfig> LoadRoleConfig(Role role, const std::string& path);

// The address on which the role serves, without a port. It may be a wildcard; empty: there is none.
std::string BoundHost(const RoleConfig& config);
// The name or address by which other hosts and clients reach the role, without a port.
std::string AdvertisedHost(const RoleConfig& config);

}  // namespace openefs
