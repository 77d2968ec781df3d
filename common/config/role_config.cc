#include "common/config/role_config.h"

#include <yaml-cpp/yaml.h>

#include <array>
#include <functional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/config/parse_value.h"
#include "common/config/storage_classes.h"
#include "common/files.h"
#include "common/hex.h"
#include "common/host_port.h"
#include "common/ip_range.h"
#include "common/paths.h"
#include "common/resource_limits.h"
#include "common/text_file.h"

namespace openefs {
namespace {

constexpr uint64_t kMinSegmentBytes = uint64_t{4} << 20;  // holds the largest fragment
constexpr uint64_t kMaxSegmentBytes = uint64_t{1} << 30;  // offsets in it are 32 bits
constexpr uint64_t kMaxReserveBytes = uint64_t{1} << 50;
constexpr uint64_t kMaxCacheBytes = uint64_t{1} << 42;
// Below that, filters and indexes push out each other.
constexpr uint64_t kMinMetadataCacheBytes = uint64_t{8} << 20;

// Both caches may be in one cgroup, with the requests in flight and the kernel's page cache.
constexpr unsigned kReadCacheDivisor = 8;
constexpr unsigned kMetadataCacheDivisor = 4;

constexpr unsigned Bit(Role role) { return 1u << static_cast<unsigned>(role); }
constexpr unsigned kOptional = 0;
constexpr unsigned kStores = Bit(Role::kMetadata) | Bit(Role::kDataNode);
constexpr unsigned kAll = kStores | Bit(Role::kFrontend) | Bit(Role::kControl);

using Reader = std::function<absl::Status(const YAML::Node&, RoleConfig&)>;

struct Key {
  const char* name;
  unsigned required_for;
  Reader read;
};

template <typename T>
Reader Into(T RoleConfig::*member, absl::StatusOr<T> (*parse)(const YAML::Node&)) {
  return [member, parse](const YAML::Node& node, RoleConfig& config) {
    absl::StatusOr<T> value = parse(node);
    if (value.ok()) config.*member = *std::move(value);
    return value.status();
  };
}

template <typename T>
Reader IntegerInto(T RoleConfig::*member, uint64_t min, uint64_t max) {
  return [=](const YAML::Node& node, RoleConfig& config) {
    const absl::StatusOr<uint64_t> value = ParseInteger(node, min, max);
    if (value.ok()) config.*member = static_cast<T>(*value);
    return value.status();
  };
}

absl::StatusOr<std::string> ParseClusterId(const YAML::Node& node) {
  const absl::StatusOr<std::string> text = ParseText(node);
  if (!text.ok()) return text.status();
  const bool hex = text->find_first_not_of("0123456789abcdefABCDEF") == std::string::npos;
  if (text->size() != 32 || !hex) return ConfigError(node, "must be 32 hex digits");
  return HexToBytes(*text);
}

absl::StatusOr<std::string> ParsePath(const YAML::Node& node) {
  absl::StatusOr<std::string> path = ParseText(node);
  if (path.ok() && path->front() != '/') return ConfigError(node, "must be an absolute path");
  return path;
}

absl::StatusOr<LogLevel> ParseLogLevel(const YAML::Node& node) {
  const absl::StatusOr<std::string> name = ParseText(node);
  if (!name.ok()) return name.status();
  if (*name == "debug") return LogLevel::kDebug;
  if (*name == "info") return LogLevel::kInfo;
  if (*name == "warning") return LogLevel::kWarning;
  if (*name == "error") return LogLevel::kError;
  return ConfigError(node, "must be debug, info, warning or error");
}

// A list whose items are each read by `parse`, which says what is wrong with one.
absl::StatusOr<std::vector<std::string>> ParseList(
    const YAML::Node& node, const char* what,
    absl::StatusOr<std::string> (*parse)(const YAML::Node&)) {
  constexpr size_t kMaxItems = 64;  // one per mount target of a zone, and to spare
  if (!node.IsSequence() || node.size() == 0 || node.size() > kMaxItems) {
    return ConfigError(node, absl::StrCat("must be a list of 1 to ", kMaxItems, " ", what));
  }
  std::vector<std::string> items;
  for (const YAML::Node& item : node) {
    absl::StatusOr<std::string> parsed = parse(item);
    if (!parsed.ok()) return parsed.status();
    items.push_back(*std::move(parsed));
  }
  return items;
}

absl::StatusOr<std::vector<std::string>> ParseAddresses(const YAML::Node& node) {
  return ParseList(node, "addresses", &ParseAddress);
}

absl::StatusOr<std::string> ParseRange(const YAML::Node& node) {
  const absl::StatusOr<std::string> range = ParseText(node);
  if (range.ok() && IpRange::Parse(*range).has_value()) return range;
  return ConfigError(node, "is not a CIDR block such as 10.0.1.0/24");
}

absl::StatusOr<std::vector<std::string>> ParseRanges(const YAML::Node& node) {
  return ParseList(node, "ranges of addresses", &ParseRange);
}

absl::StatusOr<std::vector<std::string>> ParseZoneRanges(const YAML::Node& node) {
  if (!node.IsSequence()) {
    const absl::StatusOr<std::string> range = ParseRange(node);
    if (!range.ok()) return range.status();
    return std::vector{*range};
  }
  auto ranges = ParseRanges(node);
  if (!ranges.ok() || ranges->size() == 1) return ranges;
  if (ranges->size() == 2 && FamilyOf(ranges->front()) != FamilyOf(ranges->back())) return ranges;
  return ConfigError(node, "must be one range, or one of IPv4 and one of IPv6");
}

absl::StatusOr<std::string> ParseServerName(const YAML::Node& node) {
  const std::string name = node.IsScalar() ? node.Scalar() : "";
  if (ParseHost(YAML::Node(name.starts_with("*.") ? name.substr(2) : name)).ok()) return name;
  return ConfigError(node, "is not a DNS name or an IP address");
}

absl::StatusOr<std::vector<std::string>> ParseServerNames(const YAML::Node& node) {
  return ParseList(node, "names", &ParseServerName);
}

absl::StatusOr<std::string> ParseClass(const YAML::Node& node) {
  const absl::StatusOr<std::string> name = ParseText(node);
  if (name.ok() && StorageClassBits({*name}) != 0) return name;
  return ConfigError(node, "must be standard, ia or archive");
}

absl::StatusOr<std::vector<std::string>> ParseClasses(const YAML::Node& node) {
  if (node.IsSequence()) return ParseList(node, "storage classes", &ParseClass);
  const absl::StatusOr<std::string> one = ParseClass(node);
  if (!one.ok()) return one.status();
  return std::vector{*one};
}

absl::StatusOr<MetadataNodeConfig> ParseMetadataNode(const YAML::Node& node) {
  if (!node.IsMap()) return ConfigError(node, "must be {id, az, address}");
  MetadataNodeConfig parsed;
  absl::Status status;
  for (const auto& field : node) {
    const std::string name = field.first.Scalar();
    if (name == "id") {
      const absl::StatusOr<uint64_t> id = ParseInteger(field.second, 1, UINT32_MAX);
      if (id.ok()) parsed.id = static_cast<NodeId>(*id);
      status = id.status();
    } else if (name == "az") {
      status = AssignOr(ParseUtf8Text(field.second), parsed.az);
    } else if (name == "address") {
      status = AssignOr(ParseHostPort(field.second), parsed.address);
    } else if (name == "generation") {
      status = AssignOr(ParseInteger(field.second, 0, INT64_MAX), parsed.generation);
    } else {
      status = ConfigError(field.first, absl::StrCat("unknown key ", name));
    }
    if (!status.ok()) return status;
  }
  const bool whole = parsed.id != 0 && !parsed.az.empty() && !parsed.address.empty();
  if (!whole) return ConfigError(node, "must have id, az and address");
  return parsed;
}

absl::StatusOr<std::vector<MetadataNodeConfig>> ParseMetadataNodes(const YAML::Node& node) {
  if (!node.IsSequence() || node.size() == 0 || node.size() > kMaxMetadataNodes) {
    return ConfigError(node, absl::StrCat("must be a list of 1 to ", kMaxMetadataNodes, " nodes"));
  }
  std::vector<MetadataNodeConfig> nodes;
  std::set<NodeId> ids;
  for (const YAML::Node& item : node) {
    absl::StatusOr<MetadataNodeConfig> parsed = ParseMetadataNode(item);
    if (!parsed.ok()) return parsed.status();
    if (!ids.insert(parsed->id).second) return ConfigError(item, "has the id of another node");
    nodes.push_back(*std::move(parsed));
  }
  return nodes;
}

// {az-a: 10.0.1.0/24, az-b: [10.0.2.0/24, "fd00:2::100/120"], ...}
absl::StatusOr<std::vector<SubnetConfig>> ParseSubnets(const YAML::Node& node) {
  if (!node.IsMap()) return ConfigError(node, "must be {zone: range of addresses, ...}");
  std::vector<SubnetConfig> subnets;
  for (const auto& field : node) {
    const absl::StatusOr<std::vector<std::string>> cidrs = ParseZoneRanges(field.second);
    if (!cidrs.ok()) return cidrs.status();
    const absl::StatusOr<std::string> zone = ParseUtf8Text(field.first);
    if (!zone.ok()) return zone.status();
    for (const std::string& cidr : *cidrs) subnets.push_back({*zone, cidr});
  }
  return subnets;
}

// {10.1.0.0/16: az-a, ...}
absl::StatusOr<std::vector<SubnetConfig>> ParseClientNetworks(const YAML::Node& node) {
  if (!node.IsMap()) return ConfigError(node, "must be {CIDR block: zone, ...}");
  std::vector<SubnetConfig> networks;
  for (const auto& field : node) {
    const absl::StatusOr<std::string> cidr = ParseRange(field.first);
    if (!cidr.ok()) return cidr.status();
    const absl::StatusOr<std::string> zone = ParseUtf8Text(field.second);
    if (!zone.ok()) return zone.status();
    networks.push_back({*zone, *cidr});
  }
  return networks;
}

// {file_systems: 10000, ...}; what is left out stays as it is usually.
absl::StatusOr<ApiLimits> ParseApiLimits(const YAML::Node& node) {
  if (!node.IsMap()) return ConfigError(node, "must be {limit: number, ...}");
  ApiLimits limits;
  for (const auto& field : node) {
    const absl::StatusOr<uint64_t> value = ParseInteger(field.second, 0, UINT32_MAX);
    if (!value.ok()) return value.status();
    const absl::Status set =
        SetApiLimit(field.first.Scalar(), static_cast<uint32_t>(*value), &limits);
    if (!set.ok()) return ConfigError(field.first, std::string(set.message()));
  }
  return limits;
}

// {region: eu-central-1, key: alias/files, ...}
absl::StatusOr<std::optional<KmsSettings>> ParseKms(const YAML::Node& node) {
  if (!node.IsMap()) return ConfigError(node, "must be {region: REGION, key: KEY, ...}");
  std::vector<std::pair<std::string, std::string>> settings;
  for (const auto& field : node) {
    const absl::StatusOr<std::string> value = ParseText(field.second);
    if (!value.ok()) return value.status();
    settings.emplace_back(field.first.Scalar(), *value);
  }
  absl::StatusOr<KmsSettings> kms = ReadKmsSettings(settings);
  if (!kms.ok()) return ConfigError(node, std::string(kms.status().message()));
  return *std::move(kms);
}

const std::array<Key, 53>& Keys() {
  static const auto* keys = new std::array<Key, 53>{{
      {"cluster_id", kAll, Into(&RoleConfig::cluster_id, &ParseClusterId)},
      {"az", kAll, Into(&RoleConfig::az, &ParseUtf8Text)},
      {"metadata_nodes", kAll, Into(&RoleConfig::metadata_nodes, &ParseMetadataNodes)},
      {"members_file", kOptional, Into(&RoleConfig::members_file, &ParsePath)},
      {"metrics_listen", kOptional, Into(&RoleConfig::metrics_listen, &ParseHostPort)},
      {"log_level", kOptional, Into(&RoleConfig::log_level, &ParseLogLevel)},
      {"certificate", kOptional, Into(&RoleConfig::certificate, &ParsePath)},
      {"certificate_key", kOptional, Into(&RoleConfig::certificate_key, &ParsePath)},
      {"cluster_ca", kOptional, Into(&RoleConfig::cluster_ca, &ParsePath)},
      {"root_key_file", kOptional, Into(&RoleConfig::root_key_file, &ParsePath)},
      {"allow_plaintext", kOptional, Into(&RoleConfig::allow_plaintext, &ParseBool)},
      {"kms", kOptional, Into(&RoleConfig::kms, &ParseKms)},
      {"advertise", kOptional, Into(&RoleConfig::advertise, &ParseHost)},
      {"node_id", kStores, IntegerInto(&RoleConfig::node_id, 1, UINT32_MAX)},
      {"data_dir", kStores, Into(&RoleConfig::data_dir, &ParsePath)},
      {"calls_listen", kStores, Into(&RoleConfig::calls_listen, &ParseHostPort)},
      {"calls_advertise", kOptional, Into(&RoleConfig::calls_advertise, &ParseHostPort)},
      {"nfs_listen", Bit(Role::kFrontend), Into(&RoleConfig::nfs_listen, &ParseAddresses)},
      {"nfs_port", kOptional, IntegerInto(&RoleConfig::nfs_port, 1, UINT16_MAX)},
      {"tunnel_port", kOptional, IntegerInto(&RoleConfig::tunnel_port, 0, UINT16_MAX)},
      {"tunnel_only", kOptional, Into(&RoleConfig::tunnel_only, &ParseBool)},
      {"mount_target_interface", kOptional, Into(&RoleConfig::mount_target_interface, &ParseText)},
      {"proxy_protocol_from", kOptional, Into(&RoleConfig::proxy_protocol_from, &ParseRanges)},
      {"read_cache_bytes", kOptional,
       IntegerInto(&RoleConfig::read_cache_bytes, 0, kMaxCacheBytes)},
      {"lease_cache_bytes", kOptional,
       IntegerInto(&RoleConfig::lease_cache_bytes, 0, kMaxCacheBytes)},
      {"io_depth_bytes", kOptional, IntegerInto(&RoleConfig::io_depth_bytes, 0, kMaxCacheBytes)},
      {"tcp_congestion_control", kOptional, Into(&RoleConfig::tcp_congestion_control, &ParseText)},
      {"read_delegations", kOptional, Into(&RoleConfig::read_delegations, &ParseBool)},
      {"tls_certificate", kOptional, Into(&RoleConfig::tls_certificate, &ParseText)},
      {"tls_key", kOptional, Into(&RoleConfig::tls_key, &ParseText)},
      {"dns_suffix", kOptional, Into(&RoleConfig::dns_suffix, &ParseUtf8Text)},
      {"dns_listen", kOptional, Into(&RoleConfig::dns_listen, &ParseAddresses)},
      {"dns_port", kOptional, IntegerInto(&RoleConfig::dns_port, 0, UINT16_MAX)},
      {"dns_networks", kOptional, Into(&RoleConfig::dns_networks, &ParseClientNetworks)},
      {"api_listen", kOptional, Into(&RoleConfig::api_listen, &ParseHostPort)},
      {"api_proxies", kOptional, Into(&RoleConfig::api_proxies, &ParseRanges)},
      {"api_names", kOptional, Into(&RoleConfig::api_names, &ParseServerNames)},
      {"region", kOptional, Into(&RoleConfig::region, &ParseUtf8Text)},
      {"subnets", kOptional, Into(&RoleConfig::subnets, &ParseSubnets)},
      {"api_limits", kOptional, Into(&RoleConfig::api_limits, &ParseApiLimits)},
      {"lease_seconds", kOptional,
       IntegerInto(&RoleConfig::lease_seconds, kMinLeaseSeconds, kMaxLeaseSeconds)},
      {"read_leases", kOptional, Into(&RoleConfig::read_leases, &ParseBool)},
      {"election_timeout_ms", kOptional,
       IntegerInto(&RoleConfig::election_timeout_ms, kMinElectionTimeoutMs, kMaxElectionTimeoutMs)},
      {"mirror_dir", kOptional, Into(&RoleConfig::mirror_dir, &ParsePath)},
      {"joins", kOptional, Into(&RoleConfig::joins, &ParseBool)},
      {"metadata_cache_bytes", kOptional,
       IntegerInto(&RoleConfig::metadata_cache_bytes, kMinMetadataCacheBytes, kMaxCacheBytes)},
      {"fsck_memory_bytes", kOptional,
       IntegerInto(&RoleConfig::fsck_memory_bytes, kMinFsckMemoryBytes, kMaxCacheBytes)},
      {"host", kOptional, Into(&RoleConfig::host, &ParseUtf8Text)},
      {"class", kOptional, Into(&RoleConfig::storage_classes, &ParseClasses)},
      {"index_dir", kOptional, Into(&RoleConfig::index_dir, &ParsePath)},
      {"read_depth", kOptional, IntegerInto(&RoleConfig::read_depth, 0, 256)},
      {"segment_bytes", kOptional,
       IntegerInto(&RoleConfig::segment_bytes, kMinSegmentBytes, kMaxSegmentBytes)},
      {"reserve_bytes", kOptional, IntegerInto(&RoleConfig::reserve_bytes, 0, kMaxReserveBytes)},
  }};
  return *keys;
}

const Key* FindKey(const std::string& name) {
  for (const Key& key : Keys()) {
    if (key.name == name) return &key;
  }
  return nullptr;
}

absl::Status ReadKeys(const YAML::Node& root, RoleConfig& config) {
  if (!root.IsMap()) return ConfigError(root, "must be a map of keys");
  std::set<std::string> seen;
  for (const auto& field : root) {
    const std::string name = field.first.IsScalar() ? PresentKeyName(field.first.Scalar()) : "";
    const Key* key = FindKey(name);
    if (key == nullptr) return ConfigError(field.first, absl::StrCat("unknown key \"", name, "\""));
    if (!seen.insert(name).second) return ConfigError(field.first, absl::StrCat(name, ": twice"));
    if (field.second.IsNull())
      return ConfigError(field.first, absl::StrCat(name, ": has no value"));
    const absl::Status read = key->read(field.second, config);
    if (!read.ok()) return ConfigError(read, absl::StrCat(name, ": "));
  }
  for (const Key& key : Keys()) {
    const bool required = (key.required_for & Bit(config.role)) != 0;
    if (!required || seen.contains(key.name)) continue;
    return ConfigError(root,
                       absl::StrCat(key.name, ": missing, a ", RoleName(config.role), " needs it"));
  }
  return absl::OkStatus();
}

// Nodes that others reach by a loopback address are a cluster on one host, for trying it out: each
// counts as a host of its own there.
std::string HostOf(const std::string& address) {
  const std::string host = HostIn(address);
  const bool loopback = host.starts_with("127.") || host == "localhost" || host == "::1";
  return loopback ? "" : host;
}

absl::Status CheckCertificateKeys(const YAML::Node& root, const RoleConfig& config) {
  if (config.certificate.empty() != config.cluster_ca.empty()) {
    const char* const there = config.certificate.empty() ? "cluster_ca" : "certificate";
    const char* const missing = config.certificate.empty() ? "certificate" : "cluster_ca";
    return ConfigError(root[there], absl::StrCat(there, ": needs ", missing, " as well"));
  }
  if (config.certificate_key.empty() || !config.certificate.empty()) return absl::OkStatus();
  return ConfigError(root["certificate_key"], "certificate_key: needs certificate as well");
}

absl::Status CheckTunnelKeys(const YAML::Node& root, const RoleConfig& config) {
  if (!config.tunnel_only) {
    if (config.tunnel_port != config.nfs_port) return absl::OkStatus();
    return ConfigError(root["tunnel_port"], "tunnel_port: must differ from nfs_port");
  }
  if (config.tunnel_port == 0) {
    return ConfigError(root["tunnel_only"], "tunnel_only: needs tunnel_port as well");
  }
  if (config.mount_target_interface.empty()) return absl::OkStatus();
  return ConfigError(root["tunnel_only"],
                     "tunnel_only: serves no mount targets, so remove mount_target_interface");
}

// What keys must be to each other.
absl::Status CheckTogether(const YAML::Node& root, RoleConfig& config) {
  if (absl::Status checked = CheckCertificateKeys(root, config); !checked.ok()) return checked;
  if (absl::Status checked = CheckTunnelKeys(root, config); !checked.ok()) return checked;
  if (LiesIn(config.root_key_file, config.data_dir)) {
    return ConfigError(root["root_key_file"],
                       "root_key_file: move it out of data_dir, or a stolen disk includes its key");
  }
  if (LiesIn(config.index_dir, config.data_dir)) {
    return ConfigError(root["index_dir"],
                       "index_dir: lies in data_dir; remove the key to keep the index there");
  }
  if (config.role == Role::kMetadata && LiesIn(config.mirror_dir, config.data_dir)) {
    return ConfigError(root["mirror_dir"], "mirror_dir: lies in data_dir; choose a data disk");
  }
  if (config.calls_advertise.empty()) config.calls_advertise = config.calls_listen;
  if (config.host.empty()) config.host = HostOf(config.calls_advertise);
  if (config.role != Role::kMetadata) return absl::OkStatus();
  for (const MetadataNodeConfig& node : config.metadata_nodes) {
    if (node.id != config.node_id) continue;
    if (node.az == config.az) return absl::OkStatus();
    return ConfigError(root["az"],
                       absl::StrCat("az: metadata_nodes has node ", node.id, " in ", node.az));
  }
  return ConfigError(root["node_id"],
                     absl::StrCat("node_id: ", config.node_id, " is not one of metadata_nodes"));
}

absl::StatusOr<RoleConfig> Parse(Role role, const std::string& text) {
  RoleConfig config;
  config.role = role;
  try {
    const YAML::Node root = YAML::Load(text);
    if (absl::Status read = ReadKeys(root, config); !read.ok()) return read;
    if (absl::Status checked = CheckTogether(root, config); !checked.ok()) return checked;
  } catch (const YAML::Exception& error) {
    return ConfigError(error.mark.line,
                       absl::StrCat("not YAML: column ", error.mark.column + 1, ": ", error.msg));
  }
  return config;
}

}  // namespace

uint64_t DefaultFsckMemoryBytes() {
  constexpr uint64_t kUsualBytes = uint64_t{256} << 20;  // sorts 10^9 rows with one merge
  constexpr uint64_t kDivisor = 8;
  return FitToMemoryLimit(kUsualBytes, kDivisor);
}

uint64_t DefaultLeaseCacheBytes() {
  constexpr uint64_t kUsualBytes = uint64_t{64} << 20;
  constexpr uint64_t kDivisor = 16;
  return FitToMemoryLimit(kUsualBytes, kDivisor);
}

uint64_t DefaultReadCacheBytes() {
  return FitToMemoryLimit(kUsualReadCacheBytes, kReadCacheDivisor);
}

uint64_t DefaultMetadataCacheBytes() {
  return FitToMemoryLimit(kUsualMetadataCacheBytes, kMetadataCacheDivisor);
}

std::string BoundHost(const RoleConfig& config) {
  if (config.role == Role::kFrontend) return config.nfs_listen.front();
  if (config.role != Role::kControl) return HostIn(config.calls_listen);
  return HostIn(config.api_listen.empty() ? config.metrics_listen : config.api_listen);
}

std::string AdvertisedHost(const RoleConfig& config) {
  for (const MetadataNodeConfig& node : config.metadata_nodes) {
    if (config.role == Role::kMetadata && node.id == config.node_id) return HostIn(node.address);
  }
  const bool stores = (Bit(config.role) & kStores) != 0;
  const std::string host = stores ? HostIn(config.calls_advertise) : config.advertise;
  return host.empty() ? BoundHost(config) : host;
}

absl::StatusOr<RoleConfig> LoadRoleConfig(Role role, const std::string& path) {
  const absl::StatusOr<std::string> text = ReadTextFile(path);
  if (!text.ok()) return text.status();
  absl::StatusOr<RoleConfig> config = Parse(role, *text);
  if (!config.ok())
    return absl::Status(config.status().code(), absl::StrCat(path, ":", config.status().message()));
  config->path = path;
  return config;
}

}  // namespace openefs
