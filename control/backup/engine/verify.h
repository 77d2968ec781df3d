// Checks in bounded steps that a recovery point restores. It needs no cluster.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "absl/status/statusor.h"
#include "control/backup/repository/repository.h"

namespace openefs::control {

struct VerifyTask {
  PointName point;
  // Data packs fall into `shares` fixed groups, and group `share` is read. The whole tree and the
  // presence of all packs are always checked.
  uint32_t share = 0;
  uint32_t shares = 1;
  // A point of the same file system that was just found intact with this share. The data that both
  // have in common is not read again.
  std::string verified_point = {};
  // A step ends once it has reached one of these. Only bytes that are read count.
  uint64_t step_rows = 200'000;
  uint64_t step_bytes = uint64_t{512} << 20;
  // Gets every file that is damaged or was not backed up. The checkpoint lists only the first.
  std::function<void(const std::string& path, bool damaged)> on_file = nullptr;
};

// Damage is a result and not an error. It is also recorded in the store, so that the next backup
// stores the data again. NOT_FOUND: the point does not exist, or was deleted meanwhile.
absl::StatusOr<pb::VerifyCheckpoint> RunVerifyStep(const Repository& repository,
                                                   const VerifyTask& task,
                                                   pb::VerifyCheckpoint checkpoint);

}  // namespace openefs::control
