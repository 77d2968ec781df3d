#include "host/setup/host_roles.h"

#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/config/print_role_config.h"
#include "common/files.h"
#include "common/paths.h"
#include "common/return_if_error.h"
#include "host/setup/addresses.h"
#include "host/setup/drop_in.h"
#include "host/setup/earlier_host.h"
#include "host/setup/host_address.h"
#include "host/setup/root_key_file.h"

namespace openefs {
namespace {

namespace fs = std::filesystem;

constexpr char kDataNodePrefix[] = "datanode-";

// Of a role that has files of its own, only an empty directory is taken.
absl::Status CheckIsFree(const HostOptions& options, const std::string& directory) {
  if (HoldsNode(directory)) {
    if (options.adopts) return absl::OkStatus();
    return absl::FailedPreconditionError(absl::StrCat(
        directory,
        " is not empty: it holds a node's data. If this was a single host, put its root key at ",
        RootKeyPath(options.config_dir),
        " and repeat its `openefs cluster init` with --keep-root-key. A new node needs an empty "
        "directory"));
  }
  std::error_code error;
  if (!fs::exists(directory, error) && !error) return absl::OkStatus();
  const bool empty = !error && fs::is_empty(directory, error);
  if (error) return absl::PermissionDeniedError(absl::StrCat(directory, ": ", error.message()));
  if (empty) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      directory,
      " is not empty: a new node begins with an empty directory, and one that has data keeps the "
      "configuration it had"));
}

// A directory below the mount point is missing while the disk is not mounted.
absl::StatusOr<std::string> IndexDirectoryOf(const HostOptions& options) {
  if (options.index_disk.empty()) return std::string();
  if (!fs::is_directory(options.index_disk)) {
    return absl::InvalidArgumentError(absl::StrCat(
        "--index-disk ", options.index_disk, ": not a directory; format and mount the disk first"));
  }
  return (fs::canonical(options.index_disk) / "openefs-index").string();
}

// Each disk has a data node, and a port, of its own.
absl::Status AddDataNodes(const HostOptions& options, const std::string& address,
                          std::vector<HostRole>* roles) {
  std::set<std::string> known;
  std::set<std::string> names;  // a disk that went leaves its number free, and others keep theirs
  for (const HostRole& role : *roles) {
    if (role.config.role == Role::kDataNode) known.insert(role.config.data_dir);
    names.insert(role.name);
  }
  std::vector<std::string> wanted;
  for (const std::string& disk : options.disks) {
    if (!fs::is_directory(disk)) {
      return absl::InvalidArgumentError(
          absl::StrCat("--disk ", disk, ": not a directory; format and mount the disk first"));
    }
    wanted.push_back((fs::canonical(disk) / "openefs").string());
  }
  if (wanted.empty() && known.empty()) wanted.push_back(options.data_dir + "/datanode-disk1");
  OPENEFS_ASSIGN_OR_RETURN(const std::string index_dir, IndexDirectoryOf(options));
  for (const std::string& directory : wanted) {
    if (!known.insert(directory).second) continue;
    int nth = 0;
    while (!names.insert(absl::StrCat(kDataNodePrefix, "disk", nth + 1)).second) ++nth;
    HostRole role = NewHostRole(options, *roles, address, Role::kDataNode,
                                absl::StrCat(kDataNodePrefix, "disk", nth + 1), nth);
    role.config.data_dir = directory;
    role.config.index_dir = index_dir;
    if (LiesIn(index_dir, directory)) {
      return absl::InvalidArgumentError(
          absl::StrCat("--index-disk ", options.index_disk, ": lies in ", directory));
    }
    role.config.storage_classes = options.storage_classes;
    if (absl::Status free = CheckIsFree(options, directory); !free.ok()) return free;
    roles->push_back(std::move(role));
  }
  return absl::OkStatus();
}

// Systemd makes those below /var/lib/openefs, for the user that it starts the roles as.
absl::Status MakeDirectory(const std::string& directory) {
  std::error_code error;
  fs::create_directories(directory, error);
  if (error) return absl::PermissionDeniedError(absl::StrCat(directory, ": ", error.message()));
  const passwd* const user = ::getpwnam("openefs");
  if (user == nullptr || ::geteuid() != 0) return absl::OkStatus();
  if (::chown(directory.c_str(), user->pw_uid, user->pw_gid) == 0) return absl::OkStatus();
  return absl::PermissionDeniedError(directory + ": cannot be given to the user openefs");
}

}  // namespace

HostRole NewHostRole(const HostOptions& options, const std::vector<HostRole>& others,
                     const std::string& address, Role role, std::string name, int nth) {
  const std::string bind = ChooseBindAddress(options, others, address);
  HostRole made{std::move(name), {}, false};
  made.config.role = role;
  made.config.az = options.az;
  made.config.metrics_listen = MetricsAddress(role, bind, nth);
  if (role == Role::kMetadata || role == Role::kDataNode) {
    const int port = role == Role::kMetadata ? kMetadataPort : kDataNodePort + nth;
    made.config.calls_listen = HostPort(bind, port);
    made.config.calls_advertise = HostPort(address, port);
  } else {
    if (bind != address) made.config.advertise = address;
    if (role == Role::kControl) made.config.api_listen = HostPort(bind, kApiPort);
    if (role == Role::kFrontend) made.config.nfs_listen = {bind};
    if (role == Role::kFrontend) made.config.tunnel_port = options.tunnel_port;
    made.config.nfs_port = static_cast<uint16_t>(options.nfs_port);
  }
  if (role != Role::kMetadata) {
    made.config.members_file = absl::StrCat(options.data_dir, "/members/", made.name);
  }
  return made;
}

bool Wants(const HostOptions& options, Role role) {
  const auto& roles = options.roles;
  return roles.empty() || std::find(roles.begin(), roles.end(), RoleName(role)) != roles.end();
}

std::string HostRole::Unit() const {
  if (config.role != Role::kDataNode) return "openefs-" + name;
  return "openefs-datanode@" + name.substr(sizeof kDataNodePrefix - 1);
}

std::string ConfigPath(const std::string& config_dir, const std::string& name) {
  return (fs::absolute(config_dir) / (name + ".yaml")).string();
}

absl::StatusOr<std::vector<HostRole>> ReadHostRoles(const std::string& config_dir) {
  std::vector<std::string> disks;
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(config_dir, error)) {
    const std::string name = entry.path().stem().string();
    const bool data_node =
        entry.path().extension() == ".yaml" && absl::StartsWith(name, kDataNodePrefix);
    if (data_node) disks.push_back(name);
  }
  std::sort(disks.begin(), disks.end());
  std::vector<std::pair<Role, std::string>> names = {{Role::kMetadata, "metadata"}};
  for (const std::string& disk : disks) names.emplace_back(Role::kDataNode, disk);
  names.emplace_back(Role::kControl, "control");
  names.emplace_back(Role::kFrontend, "frontend");
  std::vector<HostRole> roles;
  for (const auto& [role, name] : names) {
    const std::string path = ConfigPath(config_dir, name);
    if (!fs::exists(path, error)) continue;
    const absl::StatusOr<RoleConfig> config = LoadRoleConfig(role, path);
    if (!config.ok()) return config.status();
    roles.push_back({name, *config, true});
  }
  return roles;
}

const HostRole* FindHostRole(const std::vector<HostRole>& roles, Role role) {
  const auto found = std::find_if(roles.begin(), roles.end(), [role](const HostRole& each) {
    return each.config.role == role;
  });
  return found == roles.end() ? nullptr : &*found;
}

std::string SpeakerConfig(const std::string& config_dir, const HostRole& role) {
  for (const char* name : {"control", "metadata"}) {
    const std::string path = ConfigPath(config_dir, name);
    std::error_code error;
    if (fs::exists(path, error)) return path;
  }
  return ConfigPath(config_dir, role.name);
}

absl::Status AddMissingRoles(const HostOptions& options, const std::string& address,
                             std::vector<HostRole>* roles) {
  for (const HostRole& role : *roles) {
    if (role.config.az == options.az) continue;
    return absl::FailedPreconditionError(
        absl::StrCat("this host is in ", role.config.az, " already, not in ", options.az));
  }
  if (options.tunnel_port == options.nfs_port) {
    return absl::InvalidArgumentError("--tunnel-port must differ from --nfs-port");
  }
  if (Wants(options, Role::kDataNode)) {
    if (absl::Status added = AddDataNodes(options, address, roles); !added.ok()) return added;
  }
  if (Wants(options, Role::kControl) && FindHostRole(*roles, Role::kControl) == nullptr) {
    roles->push_back(NewHostRole(options, *roles, address, Role::kControl, "control"));
  }
  if (Wants(options, Role::kFrontend) && FindHostRole(*roles, Role::kFrontend) == nullptr) {
    roles->push_back(NewHostRole(options, *roles, address, Role::kFrontend, "frontend"));
  }
  return absl::OkStatus();
}

absl::Status AddMetadataRole(const HostOptions& options, const std::string& address,
                             std::vector<HostRole>* roles) {
  if (!Wants(options, Role::kMetadata)) return absl::OkStatus();
  if (FindHostRole(*roles, Role::kMetadata) != nullptr) return absl::OkStatus();
  HostRole role = NewHostRole(options, *roles, address, Role::kMetadata, "metadata");
  role.config.data_dir = options.data_dir + "/metadata";
  if (absl::Status free = CheckIsFree(options, role.config.data_dir); !free.ok()) return free;
  roles->insert(roles->begin(), std::move(role));  // the others wait for it
  return absl::OkStatus();
}

absl::Status WriteHostRole(const HostOptions& options, HostRole* role) {
  const std::string path = ConfigPath(options.config_dir, role->name);
  const fs::path members = fs::path(role->config.members_file).parent_path();
  for (const std::string& directory : {role->config.data_dir, members.string()}) {
    if (directory.empty() || directory.starts_with(HostOptions().data_dir + "/")) continue;
    if (absl::Status made = MakeDirectory(directory); !made.ok()) return made;
  }
  if (!role->config.index_dir.empty()) {
    OPENEFS_RETURN_IF_ERROR(MakeDirectory(role->config.index_dir));
  }
  // The unit can write only to a directory that exists when it starts.
  if (!role->config.mirror_dir.empty()) {
    OPENEFS_RETURN_IF_ERROR(MakeDirectory(fs::path(role->config.mirror_dir).parent_path()));
  }
  if (absl::Status told = WriteDropIn(options, *role); !told.ok()) return told;
  const absl::Status written = WriteFileDurably(
      path, absl::StrCat("# openefs ", RoleName(role->config.role),
                         "; every key is in /usr/share/doc/openefs/operators/configuration.md\n",
                         PrintRoleConfig(role->config)));
  if (!written.ok()) return written;
  role->written = true;
  return GiveToRoles(path);
}

}  // namespace openefs
