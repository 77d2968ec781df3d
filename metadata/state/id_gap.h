// After a loss-of-quorum recovery, clients and nodes may hold numbers that lost entries gave out.
// Every counter skips them. Blob, session and file system ids are random and need nothing.
#pragma once

#include <cstdint>

#include "metadata/kv/transaction.h"

namespace openefs::metadata {

// `lost_seconds` bounds how long the group may have gone on without this replica. Returns the new
// applied index.
uint64_t SkipLostIds(Transaction& txn, uint64_t lost_seconds);

}  // namespace openefs::metadata
