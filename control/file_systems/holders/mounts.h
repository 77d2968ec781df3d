// Whether clients have a file system mounted. Its mount targets are counted in its record instead.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "metadata/client/metadata_client.h"
#include "proto/efs.pb.h"

namespace openefs::control {

// True while a client has a lease there that has not expired, or a connection that comes through no
// mount target. `now_ms` is Unix time. Blocks for some seconds where the leases cannot tell.
absl::StatusOr<bool> IsMounted(metadata::MetadataClient& client,
                               const pb::EfsFileSystem& file_system, uint64_t now_ms);

}  // namespace openefs::control
