// Mark-and-sweep garbage collection of one file system's packs. It takes no lock, may be
// interrupted anywhere, and may run beside restores, other prunes and backups that start later.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "control/backup/repository/pack_listing.h"
#include "control/backup/repository/repository.h"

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
  uint64_t damaged_packs = 0;  // or missing, and still referred to
};

struct PrunePlan {
  std::string file_system;
  PackListing packs;
  std::set<std::string> listed_points;
  std::set<std::string> recorded_points;
  std::vector<pb::TreeEntry> suspended_trees;
};

// Must fail unless this cluster is the file system's sole writer.
using ReadBackupActivityFn = absl::FunctionRef<absl::StatusOr<BackupActivity>()>;

// Lists the store, and revokes all unfinished backups but the `suspended` ones.
// ABORTED: a backup ran meanwhile. Try again later.
absl::StatusOr<PrunePlan> PlanPrune(const Repository& repository, const std::string& file_system,
                                    ReadBackupActivityFn read_activity,
                                    const std::vector<pb::BackupCheckpoint>& suspended = {});

// Frees the listed chunks that no tree of the plan refers to. It reads all those trees, which can
// take minutes. A plan stays safe however old it is.
//   ABORTED    A point was deleted. Try again with a new plan.
//   DATA_LOSS  A manifest is missing or damaged, so nothing was deleted.
//   INTERNAL   A violation (common/violations.h), so nothing was deleted.
absl::StatusOr<PruneResult> Sweep(const Repository& repository, const PrunePlan& plan);

// Both in turn.
absl::StatusOr<PruneResult> Prune(const Repository& repository, const std::string& file_system,
                                  ReadBackupActivityFn read_activity);

}  // namespace openefs::control
