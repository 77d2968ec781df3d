#include "host/setup/earlier_host.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <system_error>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/assign_or_return.h"
#include "common/crypto/node_key.h"
#include "common/files.h"
#include "common/hex.h"
#include "common/return_if_error.h"
#include "host/setup/host_mirror.h"
#include "host/setup/root_key_file.h"
#include "metadata/mirror/mirror_copy.h"

namespace openefs {
namespace {

constexpr NodeId kFirstMetadataNode = 1;

struct StoreOwner {
  std::string cluster_id;
  NodeId node_id = 0;
};

StoreOwner OwnerOfDirectory(const std::string& directory) {
  const std::string text = ReadSmallFile(directory + "/STORE").value_or("");
  std::map<std::string, std::string> fields;
  for (const absl::string_view line : absl::StrSplit(text, '\n'))
    fields.insert(absl::StrSplit(line, absl::MaxSplits('=', 1)));
  StoreOwner owner;
  const std::string& cluster = fields["cluster"];
  if (cluster.find_first_not_of("0123456789abcdef") == std::string::npos &&
      absl::SimpleAtoi(fields["node"], &owner.node_id))
    owner.cluster_id = HexToBytes(cluster);
  return owner;
}

absl::StatusOr<std::string> RecognizeDataDisks(std::vector<HostRole>* roles) {
  std::string cluster_id;
  for (HostRole& role : *roles) {
    if (role.config.role != Role::kDataNode) continue;
    const std::string& directory = role.config.data_dir;
    const StoreOwner owner = OwnerOfDirectory(directory);
    if (owner.cluster_id.empty()) {
      return absl::FailedPreconditionError(absl::StrCat(
          directory,
          " holds no data node of this host's earlier cluster: mount its data disks and "
          "name them with --disk. Add new disks afterwards"));
    }
    if (!cluster_id.empty() && cluster_id != owner.cluster_id)
      return absl::FailedPreconditionError(directory +
                                           " is of another cluster than the disks before it");
    cluster_id = owner.cluster_id;
    if (!role.written) role.config.node_id = owner.node_id;
  }
  return cluster_id;
}

}  // namespace

bool HoldsNode(const std::string& directory) {
  std::error_code unknown;
  return std::filesystem::exists(directory + "/STORE", unknown);
}

std::string ClusterOfDirectory(const std::string& directory) {
  return OwnerOfDirectory(directory).cluster_id;
}

absl::StatusOr<EarlierHost> RecognizeDisks(const HostOptions& options,
                                           std::vector<HostRole>* roles) {
  const auto is_earlier = [](const HostRole& role) {
    return !role.written && !role.config.data_dir.empty() && HoldsNode(role.config.data_dir);
  };
  if (std::ranges::none_of(*roles, is_earlier)) return EarlierHost();
  EarlierHost host;
  OPENEFS_ASSIGN_OR_RETURN(host.cluster_id, RecognizeDataDisks(roles));
  const std::string key_file = RootKeyPath(options.config_dir);
  const absl::StatusOr<RootKeyPtr> root_key = LoadRootKey(key_file);
  if (!root_key.ok()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the disks hold a cluster, and need its root key: ", root_key.status().message(),
        ". `openefs cluster restore-keys` writes it from its backup"));
  }
  const metadata::NodeFiles node{kFirstMetadataNode, host.cluster_id, *root_key,
                                 FindHostRole(*roles, Role::kMetadata)->config.data_dir,
                                 ChooseMirrorDirectory(*roles)};
  std::string source = node.directory;
  host.lacks_metadata = !metadata::CheckIdentityFile(node, source, "STORE").ok();
  if (host.lacks_metadata) source = metadata::FindMirrorCopy(node).value_or("");
  if (source.empty()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "neither ", node.directory,
        " nor a mirror on the data disks has the metadata of their "
        "cluster's first host: mount its disk. If other hosts have it, replace this one "
        "(docs/operators/recovery.md)"));
  }
  OPENEFS_RETURN_IF_ERROR(LoadNodeKey(source, *root_key).status());
  return host;
}

}  // namespace openefs
