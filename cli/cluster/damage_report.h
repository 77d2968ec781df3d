// The files that `openefs fsck --data` has found unreadable, by path.
#pragma once

#include "absl/status/statusor.h"
#include "control/cluster/repair/data_check.h"
#include "metadata/client/metadata_client.h"

namespace openefs::cli {

// Prints them with what to do. True: there are any.
absl::StatusOr<bool> ReportDamagedFiles(metadata::MetadataClient& client,
                                        const control::DataCheck& check);

}  // namespace openefs::cli
