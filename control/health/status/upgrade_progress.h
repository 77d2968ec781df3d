// How far an upgrade has come. Status prints this, and the job finalize_upgrade acts on it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "control/health/status/observation.h"

namespace openefs::control {

struct UpgradeProgress {
  struct Hold {
    std::string host;
    std::string file;
  };

  uint32_t reached = 0;  // the lowest feature version of the groups
  uint32_t target = 0;   // the newest that any node supports
  // A group has the target already, so there is no way back to keep.
  bool is_half_finalized = false;
  std::vector<Hold> holds;  // one for each host
  // For people: "metadata nodes 2, 3".
  std::vector<std::string> outdated;  // they run an older program
  std::vector<std::string> silent;    // their program is unknown
  bool lacks_metadata_node = false;   // one of the silent
  std::string halted_restart;
  // The leader of the system group is so new that it may not have heard all stateless nodes.
  bool is_leader_new = false;

  bool IsUnfinished() const { return reached < target; }
  // Whether the cluster may finalize the upgrade without an operator.
  bool IsDue() const;
};

// Pure. An observation with an error shows no upgrade.
UpgradeProgress ProgressOfUpgrade(const Observation& seen);

}  // namespace openefs::control
