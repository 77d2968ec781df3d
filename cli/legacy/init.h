// `openefs cluster init --metadata`: writes the configuration of the first metadata node.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace openefs::cli::legacy {

struct InitOptions {
  std::vector<std::string> metadata;  // AZ=HOST[:PORT]
  std::string output = "/etc/openefs/metadata.yaml";
  std::string data_dir = "/var/lib/openefs/metadata";
  int64_t lease_seconds = 60;
};

// Returns the exit code.
int RunInit(const InitOptions& options);

}  // namespace openefs::cli::legacy
