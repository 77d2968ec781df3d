#include "cli/legacy/init.h"

#include <cstdio>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "cli/legacy/new_role.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "common/random.h"
#include "host/setup/addresses.h"

namespace openefs::cli::legacy {
namespace {

constexpr size_t kClusterIdBytes = 16;

absl::StatusOr<MetadataNodeConfig> ParseNode(const std::string& text, NodeId id) {
  const size_t equals = text.find('=');
  if (equals == std::string::npos || equals == 0) {
    return absl::InvalidArgumentError(absl::StrCat("--metadata ", text, ": is not AZ=HOST[:PORT]"));
  }
  const absl::StatusOr<Endpoint> host = ParseHost(text.substr(equals + 1), kMetadataPort);
  if (!host.ok()) return host.status();
  return MetadataNodeConfig{id, text.substr(0, equals), host->ToString()};
}

absl::StatusOr<std::vector<MetadataNodeConfig>> ParseNodes(const std::vector<std::string>& texts) {
  if (texts.size() > kMaxMetadataNodes) {
    return absl::InvalidArgumentError(
        absl::StrCat("a cluster has at most ", kMaxMetadataNodes, " metadata nodes"));
  }
  std::vector<MetadataNodeConfig> nodes;
  std::set<std::string> addresses;
  for (const std::string& text : texts) {
    absl::StatusOr<MetadataNodeConfig> node =
        ParseNode(text, static_cast<NodeId>(nodes.size() + 1));
    if (!node.ok()) return node.status();
    if (!addresses.insert(node->address).second) {
      return absl::InvalidArgumentError(absl::StrCat(node->address, " is named twice"));
    }
    nodes.push_back(*std::move(node));
  }
  return nodes;
}

absl::StatusOr<RoleConfig> MakeFirst(const InitOptions& options) {
  absl::StatusOr<std::vector<MetadataNodeConfig>> nodes = ParseNodes(options.metadata);
  if (!nodes.ok()) return nodes.status();
  RoleConfig config;
  config.role = Role::kMetadata;
  config.cluster_id = SystemRandom::Get()->Bytes(kClusterIdBytes);
  config.metadata_nodes = *std::move(nodes);
  const MetadataNodeConfig& self = config.metadata_nodes.front();
  config.node_id = self.id;
  config.az = self.az;
  config.calls_listen = self.address;
  config.data_dir = options.data_dir;
  config.lease_seconds = options.lease_seconds;
  const absl::StatusOr<Endpoint> host = ParseHost(self.address, kMetadataPort);
  if (!host.ok()) return host.status();
  config.metrics_listen = MetricsAddressOf(config.role, *host);
  return config;
}

void PrintNextSteps(const RoleConfig& config, const std::string& file) {
  const std::string member = config.metadata_nodes.front().address;
  SafePrintf("cluster %s\n", absl::BytesToHexString(config.cluster_id));
  SafePrintf("wrote %s; next:\n", file);
  SafePrintf("  here                        openefs metadata --config %s\n", file);
  for (const MetadataNodeConfig& node : config.metadata_nodes) {
    if (node.id == config.node_id) continue;
    SafePrintf("  metadata node of %-9s  openefs cluster join metadata --member %s --address %s\n",
               node.az, member, node.address);
  }
}

}  // namespace

int RunInit(const InitOptions& options) {
  const absl::StatusOr<RoleConfig> config = MakeFirst(options);
  if (!config.ok()) return ReportError(config.status());
  if (absl::Status free = CheckDirectoryIsFree(*config); !free.ok()) return ReportError(free);
  const absl::Status written = WriteNewRoleFile(*config, options.output);
  if (!written.ok()) return ReportError(written);
  PrintNextSteps(*config, options.output);
  return 0;
}

}  // namespace openefs::cli::legacy
