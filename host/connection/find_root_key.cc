#include "host/connection/find_root_key.h"

#include <cstdlib>
#include <filesystem>
#include <string>

#include "common/config/role_config.h"
#include "host/connection/own_root_key.h"
#include "metadata/secrets/root_key_claim.h"

namespace openefs {
namespace {

absl::StatusOr<RootKeyPtr> Load(const std::string& file, metadata::RecordStore& records) {
  absl::StatusOr<RootKeyPtr> root_key = LoadRootKey(file);
  if (!root_key.ok()) return root_key;
  const absl::Status claimed = metadata::ClaimForRootKey(records, **root_key);
  if (!claimed.ok()) return claimed;
  return root_key;
}

}  // namespace

absl::StatusOr<std::string> FindRootKeyFile(const ClusterLocation& location) {
  if (!location.config.empty()) {
    const absl::StatusOr<RoleConfig> config = LoadRoleConfig(Role::kControl, location.config);
    if (!config.ok()) return config.status();
    return config->root_key_file;
  }
  if (const char* said = std::getenv("OPENEFS_ROOT_KEY_FILE")) return said;
  const std::string usual = UsualRootKeyFile(location.data_dir);
  return std::filesystem::exists(usual) ? usual : "";
}

absl::StatusOr<RootKeyPtr> FindRootKey(const ClusterLocation& location,
                                       metadata::RecordStore& records) {
  const absl::StatusOr<std::string> file = FindRootKeyFile(location);
  if (!file.ok()) return file.status();
  if (!file->empty()) return Load(*file, records);
  const absl::StatusOr<std::string> in_use = metadata::RootKeysInUse(records);
  if (!in_use.ok()) return in_use.status();
  if (in_use->empty()) return nullptr;
  return absl::FailedPreconditionError(
      "cannot find the cluster's root key: use a configuration with `root_key_file`, or set "
      "OPENEFS_ROOT_KEY_FILE for `openefs dev`");
}

}  // namespace openefs
