// Which files are open.
#pragma once

#include "metadata/kv/transaction.h"
#include "proto/common.pb.h"

namespace openefs::metadata {

// Whether any open of any client names the file: unlinked, it must live on as an orphan.
bool FileHasOpens(const Transaction& txn, const pb::FileRef& file);
bool ClientHasOpen(const Transaction& txn, uint64_t client_id, const pb::FileRef& file);

}  // namespace openefs::metadata
