// Clients of a Max I/O file system outside its shard 0 (common/shards.h). A guest has the rows of
// any client, so its slots, opens and locks migrate with its shard. It has no lease: it goes when
// the job tend_shards brings the news that its client has ended.
#pragma once

#include <string>

#include "metadata/state/context.h"

namespace openefs::metadata {

// Adds a session of a guest to the segment's shard, and the guest if it is new. FS_DELAY: the group
// has too many clients, or the guest too many sessions.
[[nodiscard]] pb::FsError AddGuestSession(OperationContext& context, const std::string& session_id,
                                          uint64_t client_instance = 0);

// False: there are more.
[[nodiscard]] bool RemoveGuests(OperationContext& context, FileSystemId shard);

}  // namespace openefs::metadata
