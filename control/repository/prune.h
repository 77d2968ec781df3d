// Mark-and-sweep garbage collection of one file system's packs. It takes no lock, may be
// interrupted anywhere, and may run beside restores, other prunes and backups that start later.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "control/repository/repository.h"

namespace openefs::control {

// What the cluster's records say about one file system in one store. Read the jobs first.
struct BackupActivity {
  // A backup may have begun its first step, and has neither failed nor entered `points`.
  bool running = false;
  std::set<std::string> points;  // completed, and not being deleted
  bool operator==(const BackupActivity&) const = default;
};

struct PruneResult {
  uint64_t deleted_packs = 0;
  uint64_t rewritten_packs = 0;
};

// Keeps whatever any manifest in the store refers to. Calls `read_activity` before and after it
// lists the store, and then reads all trees, which can take minutes.
//   ABORTED    A backup ran during the listing, or a point was deleted. Try again later.
//   DATA_LOSS  A manifest or tree is missing or damaged, so nothing was deleted; or a pack was
//              too damaged to be rewritten.
absl::StatusOr<PruneResult> Prune(
    const Repository& repository, const std::string& file_system,
    absl::FunctionRef<absl::StatusOr<BackupActivity>()> read_activity);

}  // namespace openefs::control
