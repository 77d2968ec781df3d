// File systems that admit clients from every network, as those of earlier releases may, and the
// first file system at the hosts' own addresses.
#pragma once

#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "control/core/records/draft.h"
#include "metadata/client/metadata_client.h"
#include "metadata/client/record_store.h"
#include "proto/efs.pb.h"

namespace openefs::control {

// Its mount targets keep working.
void SetFirstFileSystemClosed(Draft& draft, bool closed);

// The ids of those that an anonymous client can mount from an address that nobody has named. It
// looks at the first file system and the first 10,000 mount targets.
absl::StatusOr<std::set<std::string>> FindOpenFileSystems(metadata::RecordStore& records,
                                                          const pb::EfsNetwork& network);

}  // namespace openefs::control
