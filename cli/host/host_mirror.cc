#include "cli/host/host_mirror.h"

#include <sys/stat.h>

#include <filesystem>
#include <system_error>
#include <tuple>

#include "metadata/mirror/mirror_copy.h"

namespace openefs::cli {
namespace {

// Of the nearest ancestor that exists.
dev_t DeviceOfPath(std::filesystem::path path) {
  struct stat found {};
  while (::stat(path.c_str(), &found) != 0 && path.has_relative_path()) path = path.parent_path();
  return found.st_dev;
}

}  // namespace

std::string MirrorDirectoryOn(const RoleConfig& data_node) {
  return data_node.data_dir + "/metadata-mirror";
}

std::string ChooseMirrorDirectory(const std::vector<HostRole>& roles, const std::string& avoided) {
  const dev_t metadata_disk = DeviceOfPath(FindHostRole(roles, Role::kMetadata)->config.data_dir);
  const auto rank = [&](const RoleConfig& disk) {
    std::error_code unknown;
    const std::string mirror = MirrorDirectoryOn(disk);
    return std::tuple(std::filesystem::exists(disk.data_dir + "/STORE", unknown), mirror != avoided,
                      metadata::IndexOfNewestCopy(mirror),
                      DeviceOfPath(disk.data_dir) != metadata_disk);
  };
  const RoleConfig* best = nullptr;
  for (const HostRole& role : roles) {
    if (role.config.role != Role::kDataNode) continue;
    if (best == nullptr || rank(role.config) > rank(*best)) best = &role.config;
  }
  return best == nullptr ? "" : MirrorDirectoryOn(*best);
}

}  // namespace openefs::cli
