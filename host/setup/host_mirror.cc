#include "host/setup/host_mirror.h"

#include <filesystem>
#include <system_error>
#include <tuple>

#include "common/disk/physical_disks.h"
#include "metadata/mirror/mirror_copy.h"

namespace openefs {

std::string MirrorDirectoryOn(const RoleConfig& data_node) {
  return data_node.data_dir + metadata::kMirrorSubdirectory;
}

std::string ChooseMirrorDirectory(const std::vector<HostRole>& roles, const std::string& avoided) {
  const DiskNames metadata_disks =
      DisksBeneath(FindHostRole(roles, Role::kMetadata)->config.data_dir);
  const auto rank = [&](const RoleConfig& disk) {
    std::error_code unknown;
    const std::string mirror = MirrorDirectoryOn(disk);
    return std::tuple(std::filesystem::exists(disk.data_dir + "/STORE", unknown), mirror != avoided,
                      metadata::IndexOfNewestCopy(mirror),
                      !MayShareDisk(DisksBeneath(disk.data_dir), metadata_disks));
  };
  const RoleConfig* best = nullptr;
  for (const HostRole& role : roles) {
    if (role.config.role != Role::kDataNode) continue;
    if (best == nullptr || rank(role.config) > rank(*best)) best = &role.config;
  }
  return best == nullptr ? "" : MirrorDirectoryOn(*best);
}

}  // namespace openefs
