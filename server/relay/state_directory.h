// A relay's records on its host: a JSON file for each tunnel, named after its address.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/relay/relay.h"

namespace openefs::relay {

// One thread at a time. It holds the directory's lock for as long as it lives.
class StateDirectory {
 public:
  // Creates the directory if it is missing. ABORTED: another has the lock.
  static absl::StatusOr<std::unique_ptr<StateDirectory>> Lock(const std::string& path);
  ~StateDirectory();

  // A record that cannot be read is logged and left alone, so that the other mounts go on.
  absl::StatusOr<std::vector<Tunnel>> Load() const;
  absl::Status Save(const Tunnel& tunnel) const;
  absl::Status Remove(const Tunnel& tunnel) const;

 private:
  StateDirectory(std::string path, int lock) : path_(std::move(path)), lock_(lock) {}
  std::string FileOf(const Tunnel& tunnel) const;

  const std::string path_;
  const int lock_;
};

}  // namespace openefs::relay
