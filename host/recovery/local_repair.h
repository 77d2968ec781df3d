// The part of `openefs cluster recover` that mends this node's own directory.
#pragma once

#include <functional>
#include <set>

#include "absl/status/statusor.h"
#include "common/config/role_config.h"
#include "common/crypto/root_key.h"
#include "host/connection/remarks.h"

namespace openefs {

// Root becomes the user of the node, who must be able to read the new files.
absl::Status BecomeOwnerOfNode(const RoleConfig& config, bool creates_directory);

struct LocalRepairOptions {
  bool salvage = false;
  bool dry_run = false;
  bool force = false;  // also if a disk that is missing may have later changes
  // Called before a step that cannot be undone. An error ends the command.
  std::function<absl::Status()> confirm;
};

struct LocalRepair {
  bool was_needed = false;
  bool has_peers = false;
  std::set<GroupId> to_recover;
};

// Says what is wrong, asks for confirmation, and says what it has done and what is lost.
absl::StatusOr<LocalRepair> RepairLocalNode(const RoleConfig& config, const RootKeyPtr& root_key,
                                            const LocalRepairOptions& options, Remarks& remarks);

}  // namespace openefs
