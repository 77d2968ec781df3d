// A host in a temporary directory, on which no role is started.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "host/setup/host_roles.h"
#include "tests/common/temp_dir.h"
#include "tests/host/connection/recorded_remarks.h"

namespace openefs {

struct PlannedHost {
  HostOptions Options() const {
    HostOptions options;
    options.az = "az-a";
    options.address = "127.0.0.11";
    options.config_dir = root / "etc";
    options.data_dir = root / "data";
    options.no_start = true;
    return options;
  }

  std::string Disk(const std::string& name) const {
    std::filesystem::create_directories(root / name);
    return root / name;
  }

  TempDir root;
  RecordedRemarks remarks;
};

// "metadata datanode-disk1"
inline std::string NamesOf(const std::vector<HostRole>& roles) {
  return absl::StrJoin(roles, " ",
                       [](std::string* out, const HostRole& role) { *out += role.name; });
}

}  // namespace openefs
