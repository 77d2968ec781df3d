// What policies let a client do with the file system that it mounts.
#pragma once

#include <string>

#include "common/policy/policy.h"

namespace openefs::policy {

struct MountRights {
  bool mount = false;  // and read
  bool write = false;
  bool root = false;        // else user 0 is nobody
  std::string reason;       // one line for the log
  std::string remedy = {};  // the command that would let a refused client mount
};

// `mount` is everything about the connection but the action.
MountRights DecideMount(Request mount, const Policy& identity, const Policy& file_system);
// The same for a copy, under the policy of its source.
MountRights DecideMount(Request mount, const Policy& identity, Request at_source,
                        const Policy& file_system);

}  // namespace openefs::policy
