// Clients of a Max I/O file system outside its shard 0 (common/shards.h). A guest has the rows of
// any client, so its slots, opens and locks migrate with its shard. It has no lease: it goes when
// the job tend_shards brings the news that its client has ended.
#pragma once

#include <cstdint>
#include <string>

#include "absl/types/span.h"
#include "metadata/state/context.h"

namespace openefs::metadata {

// Adds a session of a guest to the segment's shard, and the guest if it is new. FS_DELAY: the group
// has too many guests, or the guest too many sessions.
[[nodiscard]] pb::FsError AddGuestSession(OperationContext& context, const std::string& session_id,
                                          uint64_t client_instance = 0);

// Counts a dismissal of these clients' guests, or of their sessions, in the segment's shard.
void CountDismissal(OperationContext& context, absl::Span<const uint64_t> clients);
// Whether a dismissal after the first `dismissals` of the segment's shard may have named the guest.
bool MayHaveBeenDismissed(const OperationContext& context, uint64_t guest, uint64_t dismissals);

// The index that lists the guests of a shard by id: its keys are this prefix and the id.
std::string GuestIndexOf(FileSystemId shard);

// False: there are more.
[[nodiscard]] bool RemoveGuests(OperationContext& context, FileSystemId shard);

}  // namespace openefs::metadata
