// Deletes the records of mount targets.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "control/core/records/draft.h"
#include "proto/efs.pb.h"

namespace openefs::control {

// The front-end that listens there hears of it, and breaks the connections. One that does not hear
// goes on for a while, so the address is nobody else's yet
// (control/file_systems/provisioning/release_addresses.cc).
void RemoveMountTarget(Draft& draft, const pb::EfsMountTarget& target, uint64_t now_ms);

// Removes a few dozen of a file system that is being deleted. True: none is left. Blocks.
absl::StatusOr<bool> RemoveSomeMountTargets(metadata::RecordStore& records,
                                            const std::string& file_system, uint64_t now_ms);

}  // namespace openefs::control
