// Parity for a file that does not change, as in RAID 4. For each stripe of 16 blocks of 64 KiB, a
// second file has the blocks' checksums and their XOR. That restores one damaged block per stripe.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace openefs::metadata {

// Creates or replaces the file `parity`, and syncs its content.
absl::Status WriteParity(const std::string& path, const std::string& parity);

// Reads the file from its disk, and rewrites the blocks that it can restore. Returns their number.
// It writes only what matches its checksum, so damage in `parity` does no harm.
absl::StatusOr<int> MendFromParity(const std::string& path, const std::string& parity);

}  // namespace openefs::metadata
