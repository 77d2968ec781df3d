// A host whose configuration and disks are temporary directories.
#pragma once

#include <algorithm>
#include <catch2/catch.hpp>
#include <filesystem>
#include <string>
#include <vector>

#include "host/setup/host_roles.h"
#include "tests/common/temp_dir.h"

namespace openefs {

struct TempHost {
  static constexpr char kAddress[] = "127.0.0.1";
  static constexpr char kCluster[] = "0123456789abcdef";

  TempHost() {
    options.az = "az-a";
    options.config_dir = Directory("etc");
    options.data_dir = Directory("data");
  }

  // Makes it.
  std::string Directory(const std::string& name) const {
    std::filesystem::create_directories(root / name);
    return std::filesystem::canonical(root / name);
  }

  // Adds the roles that the options ask for.
  absl::Status Plan() {
    const absl::Status added = AddMissingRoles(options, kAddress, &roles);
    return added.ok() ? AddMetadataRole(options, kAddress, &roles) : added;
  }

  // With what a cluster would have told the roles.
  void Write() {
    for (HostRole& role : roles) {
      role.config.cluster_id = kCluster;
      role.config.node_id = 1;
      role.config.metadata_nodes = {{1, options.az, "127.0.0.1:7001"}};
      REQUIRE(WriteHostRole(options, &role) == absl::OkStatus());
    }
  }

  const RoleConfig& Config(const std::string& name) const {
    const auto found = std::ranges::find(roles, name, &HostRole::name);
    REQUIRE(found != roles.end());
    return found->config;
  }

  TempDir root;
  HostOptions options;
  std::vector<HostRole> roles;
};

}  // namespace openefs
