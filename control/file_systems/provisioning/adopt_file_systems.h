// File systems that were made without the API get records, so that it knows them.
#pragma once

#include <vector>

#include "absl/status/status.h"
#include "metadata/client/record_store.h"
#include "proto/cluster.pb.h"

namespace openefs::control {

// Gives one file system its record, unless it has one. Statuses as below.
absl::Status AdoptFileSystem(metadata::RecordStore& records, const pb::FileSystem& found);

// Once in a cluster's life: the oldest of them is noted as the cluster's first file system, which
// front-ends serve at the addresses that they are configured with, and from then on this does
// nothing. Done again after a failure it goes on. `file_systems` have ids as names. Statuses are
// those of the record store.
absl::Status AdoptFileSystems(metadata::RecordStore& records,
                              const std::vector<pb::FileSystem>& file_systems);

}  // namespace openefs::control
