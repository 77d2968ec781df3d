// Keeps the cluster's access keys for the CSI driver equal to those in the release's Secrets.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "metadata/client/record_store.h"

namespace openefs {

// One thread.
class DriverKeys {
 public:
  // A user, and the files with its credentials and its policy.
  using Source = std::tuple<std::string, std::string, std::string>;

  DriverKeys(std::vector<Source> sources, std::string root_key_file)
      : sources_(std::move(sources)), root_key_file_(std::move(root_key_file)) {}

  // Installs the keys whose files have changed. Some minutes later, it removes the replaced keys.
  absl::Status Update(metadata::RecordStore& records);

 private:
  struct Installed {
    std::string content;
    std::optional<int64_t> removal_ms;  // monotonic; nothing: the replaced keys are removed
  };

  absl::Status UpdateUser(const Source& source, metadata::RecordStore& records);

  const std::vector<Source> sources_;
  const std::string root_key_file_;
  std::map<std::string, Installed> installed_;  // by user
};

}  // namespace openefs
