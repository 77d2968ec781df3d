// A backup store for tests of jobs and of the API.
#pragma once

#include <catch2/catch.hpp>
#include <filesystem>
#include <string>

#include "control/backup/engine/store_admin.h"

namespace openefs::control {

// Returns the store's id. Its recovery key is `directory`/recovery-key.
inline std::string SetTestStore(metadata::RecordStore& records, const std::string& directory,
                                const SealingKey* root_key) {
  std::filesystem::create_directories(directory);
  StoreAccess access;
  access.location.set_url(directory);
  const auto id =
      SetBackupStore(records, root_key, "test cluster", access, directory + "/recovery-key");
  REQUIRE(id.status() == absl::OkStatus());
  return *id;
}

}  // namespace openefs::control
