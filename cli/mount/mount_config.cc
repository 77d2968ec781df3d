#include "cli/mount/mount_config.h"

#include <filesystem>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/config/parse_value.h"
#include "common/crypto/sha256.h"
#include "common/return_if_error.h"
#include "common/text_file.h"
#include "control/file_systems/replication/credential_variables.h"

namespace openefs::cli {
namespace {

// Mounts end with the host, so their records need not outlive it.
constexpr char kRelayStateRoot[] = "/run/openefs-relay/";
constexpr size_t kStateNameDigits = 16;

absl::StatusOr<std::string> ParseTunnelAddress(const YAML::Node& node) {
  absl::StatusOr<std::string> address = ParseText(node);
  if (!address.ok() || relay::ParseFrontEndAddress(*address)) return address;
  return ConfigError(node, "must be HOST or HOST:PORT");
}

absl::StatusOr<relay::FrontEnd> ParseFrontEndItem(const YAML::Node& node) {
  relay::FrontEnd front_end;
  if (!node.IsMap()) {
    OPENEFS_ASSIGN_OR_RETURN(front_end.address, ParseTunnelAddress(node));
    return front_end;
  }
  for (const auto& field : node) {
    const std::string name = field.first.Scalar();
    if (name == "address") {
      OPENEFS_ASSIGN_OR_RETURN(front_end.address, ParseTunnelAddress(field.second));
    } else if (name == "az") {
      OPENEFS_ASSIGN_OR_RETURN(front_end.zone, ParseUtf8Text(field.second));
    } else {
      return ConfigError(field.first, absl::StrCat("unknown key \"", name, "\""));
    }
  }
  if (front_end.address.empty()) return ConfigError(node, "must have an address");
  return front_end;
}

absl::StatusOr<std::vector<relay::FrontEnd>> ParseFrontEndList(const YAML::Node& node) {
  if (!node.IsSequence() || node.size() == 0) {
    return ConfigError(node, "must be a list of addresses, or of {address, az}");
  }
  std::vector<relay::FrontEnd> front_ends;
  for (const YAML::Node& item : node) {
    OPENEFS_ASSIGN_OR_RETURN(relay::FrontEnd front_end, ParseFrontEndItem(item));
    front_ends.push_back(std::move(front_end));
  }
  return front_ends;
}

// Relative paths start at the configuration file.
absl::Status ReadPathKey(const std::string& name, const YAML::Node& node, MountConfig& config) {
  OPENEFS_ASSIGN_OR_RETURN(const std::string text, ParseText(node));
  const std::string path = std::filesystem::path(config.path).parent_path() / text;
  if (name == "state_dir") {
    config.state_dir = path;
  } else if (name == "ca") {
    const absl::Status read = AssignOr(ReadTextFile(path), config.cluster.ca);
    if (!read.ok()) return ConfigError(node, read.message());
  } else {
    const auto key = control::ReadCredentialVariables(path);
    if (!key.ok()) return ConfigError(node, key.status().message());
    config.cluster.access_key_id = key->access_key;
    config.cluster.secret_access_key = key->secret;
  }
  return absl::OkStatus();
}

absl::Status ReadMountKey(const std::string& name, const YAML::Node& node, MountConfig& config) {
  relay::Cluster& cluster = config.cluster;
  if (name == "front_ends") return AssignOr(ParseFrontEndList(node), cluster.front_ends);
  if (name == "az") return AssignOr(ParseUtf8Text(node), cluster.own_zone);
  if (name == "region") return AssignOr(ParseText(node), cluster.region);
  if (name == "server_name") return AssignOr(ParseText(node), cluster.server_name);
  if (name == "ca" || name == "credentials" || name == "state_dir") {
    return ReadPathKey(name, node, config);
  }
  return ConfigError(node, "unknown key");
}

absl::Status ReadMountKeys(const std::string& text, MountConfig& config) {
  try {
    const YAML::Node root = YAML::Load(text);
    if (!root.IsMap()) return ConfigError(0, "must be a map of keys");
    std::set<std::string> seen;
    for (const auto& field : root) {
      const std::string name = field.first.Scalar();
      if (!seen.insert(name).second) return ConfigError(field.first, name + ": twice");
      if (field.second.IsNull()) return ConfigError(field.first, name + ": has no value");
      const absl::Status read = ReadMountKey(name, field.second, config);
      if (!read.ok()) return ConfigError(read, name + ": ");
    }
    for (const char* name : {"front_ends", "ca", "credentials"}) {
      if (!seen.contains(name)) return ConfigError(root, absl::StrCat(name, ": missing"));
    }
  } catch (const YAML::Exception& error) {
    return ConfigError(error.mark.line, "not YAML: " + error.msg);
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<MountConfig> LoadMountConfig(const std::string& path) {
  MountConfig config;
  std::error_code no_directory;  // then the file is not found
  config.path = std::filesystem::absolute(path, no_directory).lexically_normal();
  config.state_dir = kRelayStateRoot + Sha256Hex(config.path).substr(0, kStateNameDigits);
  OPENEFS_ASSIGN_OR_RETURN(const std::string text, ReadTextFile(path));
  if (const absl::Status read = ReadMountKeys(text, config); !read.ok()) {
    return absl::InvalidArgumentError(absl::StrCat(path, ":", read.message()));
  }
  if (const absl::Status valid = relay::Validate(config.cluster); !valid.ok()) {
    return absl::InvalidArgumentError(absl::StrCat(path, ": ", valid.message()));
  }
  return config;
}

}  // namespace openefs::cli
