// Share reservations (RFC 8881 9.7) and what yields to a live client.
#pragma once

#include <cstdint>

#include "metadata/state/context.h"
#include "proto/records.pb.h"

namespace openefs::metadata {

class RangeRemover;  // metadata/state/lock_table.h

inline constexpr uint32_t kShareRead = 1;
inline constexpr uint32_t kShareWrite = 2;
inline constexpr uint32_t kShareBoth = 3;

// Whether an open denies `access` (kShare bits) to those who have none. Lapsed clients deny
// nothing, and neither does `own`, the caller's open.
bool FindDenial(const OperationContext& context, const pb::FileRef& file, uint32_t access,
                const pb::StateRecord* own = nullptr);

// FS_SHARE_DENIED: another owner's open stands in the way of one with these shares, or there are
// too many opens to deny them anything. What a lapsed client holds yields: the client is expired
// here and now, and the search goes on, perhaps in a further entry (GoOnLater): nothing else may be
// changed before.
[[nodiscard]] pb::FsError CheckShares(OperationContext& context, const pb::FileRef& file,
                                      uint32_t share_access, uint32_t share_deny,
                                      const std::string& own_owner);

// Whether all who have the file open do nothing but read it and let others do so, too. Not, where
// there are too many to tell.
bool IsOnlyRead(const OperationContext& context, const pb::FileRef& file);

// Expires the client if its lease ran out and it is not the one that asks. True: it is gone.
bool YieldIfLapsed(OperationContext& context, uint64_t client_id, RangeRemover* ranges);

// Whether the entry says that the client's lease ran out.
bool IsLapsed(const OperationContext& context, uint64_t client_id);

}  // namespace openefs::metadata
