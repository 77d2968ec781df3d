#include "host/setup/unused_flags.h"

#include <algorithm>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "common/config/storage_classes.h"
#include "common/host_port.h"

namespace openefs {
namespace {

bool LiesBelow(const std::string& path, const std::string& directory) {
  std::error_code error;
  const std::string relative = std::filesystem::relative(path, directory, error);
  return !path.empty() && !relative.empty() && !relative.starts_with("..");
}

void WarnOfUnusedFlag(const HostOptions& options, const char* flag, const char* role,
                      Remarks& remarks) {
  if (!options.given_flags.contains(flag)) return;
  remarks.Note(absl::StrCat("warning: ", flag, " has no effect without the ", role, " role"));
}

}  // namespace

absl::Status CheckFlagApplies(const HostOptions& options, const std::vector<HostRole>& roles,
                              const std::string& flag, const std::string& key,
                              const std::function<bool(const RoleConfig&)>& reflects) {
  if (!options.given_flags.contains(flag) ||
      std::ranges::any_of(roles, reflects, &HostRole::config)) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrCat(
      flag, " differs from `", key, "` in ", options.config_dir,
      ", and this command never changes an existing role: repeat it without the flag"));
}

absl::Status CheckHostFlagsApply(const HostOptions& options, const std::vector<HostRole>& roles,
                                 Remarks& remarks) {
  absl::Status status;
  const auto check = [&](const char* flag, const char* key, const auto& reflects) {
    status.Update(CheckFlagApplies(options, roles, flag, key, reflects));
  };
  check("--address", "calls_listen", [&](const RoleConfig& config) {
    return AdvertisedHost(config) == options.address ||
           HostIn(config.calls_listen) == options.address ||
           HostIn(config.metrics_listen) == options.address ||
           HostIn(config.api_listen) == options.address ||
           std::ranges::count(config.nfs_listen, options.address) > 0;
  });
  check("--bind", "calls_listen",
        [&](const RoleConfig& config) { return BoundHost(config) == options.bind; });
  if (!status.ok()) {
    return absl::FailedPreconditionError(
        absl::StrCat(status.message(), ", or move the host with `openefs cluster set-address`"));
  }
  check("--data-dir", "data_dir", [&](const RoleConfig& config) {
    return LiesBelow(config.data_dir, options.data_dir) ||
           LiesBelow(config.members_file, options.data_dir);
  });
  const HostRole* control = FindHostRole(roles, Role::kControl);
  if (FindHostRole(roles, Role::kFrontend) != nullptr) {
    check("--nfs-port", "nfs_port", [&](const RoleConfig& config) {
      return config.role == Role::kFrontend && config.nfs_port == options.nfs_port;
    });
  } else if (control == nullptr || control->config.nfs_port != options.nfs_port) {
    WarnOfUnusedFlag(options, "--nfs-port", "frontend", remarks);
  }
  if (FindHostRole(roles, Role::kFrontend) != nullptr) {
    check("--tunnel-port", "tunnel_port",
          [&](const RoleConfig& config) { return config.tunnel_port == options.tunnel_port; });
  } else {
    WarnOfUnusedFlag(options, "--tunnel-port", "frontend", remarks);
  }
  if (Wants(options, Role::kDataNode)) {
    const auto is_named_disk = [&](const RoleConfig& config) {
      const auto holds = [&](const std::string& disk) { return LiesBelow(config.data_dir, disk); };
      return config.role == Role::kDataNode &&
             (options.disks.empty() || std::ranges::any_of(options.disks, holds));
    };
    check("--class", "class", [&](const RoleConfig& config) {
      return is_named_disk(config) &&
             StorageClassBits(config.storage_classes) == StorageClassBits(options.storage_classes);
    });
    check("--index-disk", "index_dir", [&](const RoleConfig& config) {
      return is_named_disk(config) && LiesBelow(config.index_dir, options.index_disk);
    });
  } else {
    WarnOfUnusedFlag(options, "--disk", "datanode", remarks);
    WarnOfUnusedFlag(options, "--index-disk", "datanode", remarks);
    WarnOfUnusedFlag(options, "--class", "datanode", remarks);
  }
  return status;
}

}  // namespace openefs
