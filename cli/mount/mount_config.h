// The file that tells `openefs mount` and `openefs relay` how to reach one cluster.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "server/relay/cluster.h"

namespace openefs::cli {

inline constexpr char kUsualMountConfig[] = "/etc/openefs/mount.yaml";

struct MountConfig {
  std::string path;  // absolute
  relay::Cluster cluster;
  std::string state_dir;  // of its relay
};

// Reads the files of the CA and the key too. An error names the file, the line and the key.
absl::StatusOr<MountConfig> LoadMountConfig(const std::string& path);

}  // namespace openefs::cli
