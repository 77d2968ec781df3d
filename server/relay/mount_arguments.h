// The arguments of mount(2) for a tunnel. Pure.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/relay/relay.h"

namespace openefs::relay {

// mount(source, directory, "nfs4", flags, data)
struct MountArguments {
  std::string source;       // "127.130.4.7:/projects"
  unsigned long flags = 0;  // MS_RDONLY, MS_NOATIME, ...
  std::string data;         // "vers=4.2,hard,..."
};

// `path` is absolute within the target. `options` are a user's, as in fstab; an item may hold
// several with commas. Those that only mount(8) reads are dropped. INVALID_ARGUMENT for one that
// cannot work through a tunnel, such as `port`, `noresvport` or `vers=4.0`.
absl::StatusOr<MountArguments> MakeMountArguments(const Entrance& entrance, const std::string& path,
                                                  const std::vector<std::string>& options);

}  // namespace openefs::relay
