// A file system's throughput settings together with the cluster's.
#pragma once

#include <cstdint>
#include "metadata/client/record_store.h"
#include "proto/efs.pb.h"

namespace openefs::metadata {

// `limits` of the result is never CLUSTER_DEFAULT. `revision`: of the file system's record.
// `settings`: the record efs_keys::Settings(), which need not exist.
pb::Throughput EffectiveThroughput(const pb::EfsFileSystem& file_system, uint64_t revision,
                                   const Record& settings);

}  // namespace openefs::metadata
