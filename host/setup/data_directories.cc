#include "host/setup/data_directories.h"

#include <algorithm>
#include <filesystem>
#include <system_error>

namespace openefs {

std::vector<std::string> DataDirectoriesBeside(const RoleConfig& config) {
  std::vector<std::string> directories;
  std::error_code error;
  std::filesystem::directory_iterator file(
      std::filesystem::absolute(config.path, error).parent_path(), error);
  for (; !error && file != end(file); file.increment(error)) {
    const std::string name = file->path().filename();
    if (!name.starts_with("datanode-") || !name.ends_with(".yaml")) continue;
    const absl::StatusOr<RoleConfig> node = LoadRoleConfig(Role::kDataNode, file->path());
    if (node.ok() && node->cluster_id == config.cluster_id) directories.push_back(node->data_dir);
  }
  std::ranges::sort(directories);
  return directories;
}

}  // namespace openefs
