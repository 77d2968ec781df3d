// The roles of this host as their configuration files tell them: which there are, which a
// subcommand adds. A file that is there is never written over.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/config/role_config.h"
#include "host/setup/host_options.h"

namespace openefs {

struct HostRole {
  std::string name;  // "metadata", "datanode-disk1", "frontend", "control"
  RoleConfig config;
  bool written = false;  // its file is there

  std::string Unit() const;  // of systemd: "openefs-datanode@disk1"
};

std::string ConfigPath(const std::string& config_dir, const std::string& name);

// In the order in which they are started. Errors as LoadRoleConfig's.
absl::StatusOr<std::vector<HostRole>> ReadHostRoles(const std::string& config_dir);

// Null: there is none.
const HostRole* FindHostRole(const std::vector<HostRole>& roles, Role role);

// The configuration with which a subcommand speaks to the cluster about `role`: that of a role
// which may ask for everything if the host has one, otherwise its own.
std::string SpeakerConfig(const std::string& config_dir, const HostRole& role);

// With its addresses, but without a data directory. The `nth` data node has ports of its own.
HostRole NewHostRole(const HostOptions& options, const std::vector<HostRole>& others,
                     const std::string& address, Role role, std::string name, int nth = 0);

// Adds what the options ask for and the host does not have yet: with addresses and directories, but
// without anything that only the cluster knows. FAILED_PRECONDITION: the host is in another zone,
// or a directory holds something. `address` is the one to advertise.
absl::Status AddMissingRoles(const HostOptions& options, const std::string& address,
                             std::vector<HostRole>* roles);
absl::Status AddMetadataRole(const HostOptions& options, const std::string& address,
                             std::vector<HostRole>* roles);

// Makes the data directory, where it is not systemd that does, and then the file.
absl::Status WriteHostRole(const HostOptions& options, HostRole* role);

// Whether the options let the host have this role.
bool Wants(const HostOptions& options, Role role);

}  // namespace openefs
