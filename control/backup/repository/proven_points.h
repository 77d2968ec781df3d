// The recovery points that the right store holds, for decisions that a wrong listing must not sway.
#pragma once

#include <set>
#include <string>

#include "control/backup/repository/repository.h"

namespace openefs::control {

// Their ids, by ObjectStore::ListProven. Blocks.
absl::StatusOr<std::set<std::string>> ListProvenPoints(
    const Repository& repository, const std::string& file_system,
    ObjectStore::Proof proof = ObjectStore::Proof::kLastMark);

}  // namespace openefs::control
