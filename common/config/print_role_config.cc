#include "common/config/print_role_config.h"

#include <map>
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"

namespace openefs {
namespace {

// A double-quoted scalar of YAML: whatever is in it, it is this text and nothing else.
std::string Quoted(const std::string& text) {
  std::string quoted = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') {
      quoted += {'\\', c};
    } else if (static_cast<unsigned char>(c) < 0x20 || c == 0x7f) {
      absl::StrAppend(&quoted, absl::StrFormat("\\x%02x", c));
    } else {
      quoted += c;
    }
  }
  return quoted + '"';
}

std::string QuotedList(const std::vector<std::string>& items) {
  const auto quote = [](std::string* out, const std::string& item) { *out += Quoted(item); };
  return absl::StrCat("[", absl::StrJoin(items, ", ", quote), "]");
}

void Line(std::string& text, const char* key, const std::string& value) {
  absl::StrAppend(&text, key, ": ", value, "\n");
}

const char* LevelName(LogLevel level) {
  switch (level) {
    case LogLevel::kDebug:
      return "debug";
    case LogLevel::kWarning:
      return "warning";
    case LogLevel::kError:
      return "error";
    default:
      return "info";
  }
}

void PrintRootKey(const RoleConfig& config, std::string& text) {
  const bool has_one = config.role != Role::kDataNode && !config.root_key_file.empty();
  if (has_one) Line(text, "root_key_file", Quoted(config.root_key_file));
}

void PrintKms(const RoleConfig& config, std::string& text) {
  const bool uses_keys = config.role == Role::kFrontend || config.role == Role::kControl;
  if (!uses_keys || !config.kms) return;
  const auto print = [](std::string* out, const std::pair<std::string, std::string>& setting) {
    absl::StrAppend(out, setting.first, ": ", Quoted(setting.second));
  };
  Line(text, "kms",
       absl::StrCat("{", absl::StrJoin(ListKmsSettings(*config.kms), ", ", print), "}"));
}

void PrintCertificateKeys(const RoleConfig& config, std::string& text) {
  if (config.certificate.empty()) return;
  Line(text, "certificate", Quoted(config.certificate));
  if (!config.certificate_key.empty()) {
    Line(text, "certificate_key", Quoted(config.certificate_key));
  }
  Line(text, "cluster_ca", Quoted(config.cluster_ca));
}

void PrintStoreKeys(const RoleConfig& config, std::string& text) {
  Line(text, "data_dir", Quoted(config.data_dir));
  Line(text, "calls_listen", Quoted(config.calls_listen));
  const bool elsewhere =
      !config.calls_advertise.empty() && config.calls_advertise != config.calls_listen;
  if (elsewhere) Line(text, "calls_advertise", Quoted(config.calls_advertise));
  if (!config.host.empty()) Line(text, "host", Quoted(config.host));
  const RoleConfig usual;
  if (config.role == Role::kMetadata && config.joins) Line(text, "joins", "true");
  if (!config.mirror_dir.empty()) Line(text, "mirror_dir", Quoted(config.mirror_dir));
  if (config.role == Role::kMetadata && config.metadata_cache_bytes != usual.metadata_cache_bytes) {
    Line(text, "metadata_cache_bytes", absl::StrCat(config.metadata_cache_bytes));
  }
  if (config.role == Role::kMetadata && config.fsck_memory_bytes != usual.fsck_memory_bytes) {
    Line(text, "fsck_memory_bytes", absl::StrCat(config.fsck_memory_bytes));
  }
  if (config.role != Role::kDataNode) return;
  if (!config.storage_classes.empty()) Line(text, "class", QuotedList(config.storage_classes));
  if (!config.index_dir.empty()) Line(text, "index_dir", Quoted(config.index_dir));
  if (config.read_depth != 0) Line(text, "read_depth", absl::StrCat(config.read_depth));
  if (config.segment_bytes != usual.segment_bytes) {
    Line(text, "segment_bytes", absl::StrCat(config.segment_bytes));
  }
  if (config.reserve_bytes != usual.reserve_bytes) {
    Line(text, "reserve_bytes", absl::StrCat(config.reserve_bytes));
  }
}

void PrintFrontendKeys(const RoleConfig& config, std::string& text) {
  Line(text, "nfs_listen", QuotedList(config.nfs_listen));
  Line(text, "nfs_port", absl::StrCat(config.nfs_port));
  if (config.tunnel_port != 0) Line(text, "tunnel_port", absl::StrCat(config.tunnel_port));
  if (config.tunnel_only) Line(text, "tunnel_only", "true");
  if (!config.mount_target_interface.empty()) {
    Line(text, "mount_target_interface", Quoted(config.mount_target_interface));
  }
  if (!config.proxy_protocol_from.empty()) {
    Line(text, "proxy_protocol_from", QuotedList(config.proxy_protocol_from));
  }
  if (config.read_cache_bytes != RoleConfig().read_cache_bytes) {
    Line(text, "read_cache_bytes", absl::StrCat(config.read_cache_bytes));
  }
  if (config.lease_cache_bytes != RoleConfig().lease_cache_bytes) {
    Line(text, "lease_cache_bytes", absl::StrCat(config.lease_cache_bytes));
  }
  if (config.io_depth_bytes != 0) Line(text, "io_depth_bytes", absl::StrCat(config.io_depth_bytes));
  if (config.tcp_congestion_control != RoleConfig().tcp_congestion_control) {
    Line(text, "tcp_congestion_control", Quoted(config.tcp_congestion_control));
  }
  if (!config.read_delegations) Line(text, "read_delegations", "false");
  if (!config.tls_certificate.empty()) {
    Line(text, "tls_certificate", Quoted(config.tls_certificate));
  }
  if (!config.tls_key.empty()) Line(text, "tls_key", Quoted(config.tls_key));
  if (!config.dns_suffix.empty()) Line(text, "dns_suffix", Quoted(config.dns_suffix));
  if (!config.dns_listen.empty()) Line(text, "dns_listen", QuotedList(config.dns_listen));
  if (config.dns_port.has_value()) Line(text, "dns_port", absl::StrCat(*config.dns_port));
  const auto print = [](std::string* out, const SubnetConfig& network) {
    absl::StrAppend(out, Quoted(network.cidr), ": ", Quoted(network.az));
  };
  if (!config.dns_networks.empty()) {
    Line(text, "dns_networks", "{" + absl::StrJoin(config.dns_networks, ", ", print) + "}");
  }
}

std::string PrintSubnets(const std::vector<SubnetConfig>& subnets) {
  std::vector<std::string> zones;
  std::map<std::string, std::vector<std::string>> ranges;
  for (const SubnetConfig& subnet : subnets) {
    if (!ranges.contains(subnet.az)) zones.push_back(subnet.az);
    ranges[subnet.az].push_back(subnet.cidr);
  }
  const auto print = [&](std::string* out, const std::string& zone) {
    const std::vector<std::string>& own = ranges[zone];
    absl::StrAppend(out, Quoted(zone), ": ", own.size() == 1 ? Quoted(own[0]) : QuotedList(own));
  };
  return absl::StrCat("{", absl::StrJoin(zones, ", ", print), "}");
}

void PrintControlKeys(const RoleConfig& config, std::string& text) {
  if (config.api_listen.empty()) return;
  Line(text, "api_listen", Quoted(config.api_listen));
  if (!config.api_proxies.empty()) Line(text, "api_proxies", QuotedList(config.api_proxies));
  if (!config.api_names.empty()) Line(text, "api_names", QuotedList(config.api_names));
  Line(text, "region", Quoted(config.region));
  if (config.nfs_port != RoleConfig().nfs_port)
    Line(text, "nfs_port", absl::StrCat(config.nfs_port));
  Line(text, "subnets", PrintSubnets(config.subnets));
  const auto limits = ListApiLimits(config.api_limits);
  if (limits == ListApiLimits({})) return;
  Line(text, "api_limits",
       absl::StrCat("{", absl::StrJoin(limits, ", ", absl::PairFormatter(": ")), "}"));
}

std::string PrintMetadataNodes(const std::vector<MetadataNodeConfig>& nodes) {
  std::string text = "metadata_nodes:\n";
  for (const MetadataNodeConfig& node : nodes) {
    absl::StrAppend(
        &text, "  - {id: ", node.id, ", az: ", Quoted(node.az), ", address: ", Quoted(node.address),
        node.generation == 0 ? "" : absl::StrCat(", generation: ", node.generation), "}\n");
  }
  return text;
}

}  // namespace

std::string PrintRoleConfig(const RoleConfig& config) {
  std::string text;
  Line(text, "cluster_id", Quoted(absl::BytesToHexString(config.cluster_id)));
  Line(text, "az", Quoted(config.az));
  const bool stores = config.role == Role::kMetadata || config.role == Role::kDataNode;
  PrintCertificateKeys(config, text);
  PrintRootKey(config, text);
  if (config.allow_plaintext) Line(text, "allow_plaintext", "true");
  PrintKms(config, text);
  if (stores || config.node_id != 0) Line(text, "node_id", absl::StrCat(config.node_id));
  if (stores) PrintStoreKeys(config, text);
  if (!stores && !config.advertise.empty()) Line(text, "advertise", Quoted(config.advertise));
  if (config.role == Role::kFrontend) PrintFrontendKeys(config, text);
  if (config.role == Role::kControl) PrintControlKeys(config, text);
  if (config.role == Role::kMetadata || config.role == Role::kFrontend) {
    Line(text, "lease_seconds", absl::StrCat(config.lease_seconds));
  }
  if (!config.members_file.empty()) Line(text, "members_file", Quoted(config.members_file));
  if (!config.metrics_listen.empty()) Line(text, "metrics_listen", Quoted(config.metrics_listen));
  if (config.log_level != LogLevel::kInfo) Line(text, "log_level", LevelName(config.log_level));
  return text + PrintMetadataNodes(config.metadata_nodes);
}

std::map<std::string, std::string> PrintAddressKeys(const RoleConfig& config) {
  std::map<std::string, std::string> lines;
  const auto print = [&](const char* key, const std::string& value) {
    lines[key] = value.empty() ? "" : absl::StrCat(key, ": ", Quoted(value), "\n");
  };
  const auto print_list = [&](const char* key, const std::vector<std::string>& values) {
    lines[key] = values.empty() ? "" : absl::StrCat(key, ": ", QuotedList(values), "\n");
  };
  print("advertise", config.advertise);
  print("api_listen", config.api_listen);
  print("calls_advertise", config.calls_advertise);
  print("calls_listen", config.calls_listen);
  print("host", config.host);
  print("metrics_listen", config.metrics_listen);
  print("mount_target_interface", config.mount_target_interface);
  print_list("dns_listen", config.dns_listen);
  print_list("nfs_listen", config.nfs_listen);
  lines["metadata_nodes"] = PrintMetadataNodes(config.metadata_nodes);
  return lines;
}

}  // namespace openefs
