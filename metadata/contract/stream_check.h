// The checks that a transfer runs on a full change stream, for a reader that has no cluster.
#pragma once

#include <cstdint>

#include "absl/status/status.h"
#include "metadata/contract/change_rows.h"
#include "metadata/contract/tree_checksum.h"

namespace openefs::metadata {

struct StreamedRow {
  FileSystemId shard = 0;
  const pb::ChangeRow& row;  // without its data
  uint64_t data_bytes = 0;
  absl::string_view previous_key;
  // Of the key's inode, for an extent or an entry by cookie. Null: the stream has none.
  const pb::InodeRecord* inode = nullptr;
};

// Also adds the row to `checksum`, which must end at zero. INVALID_ARGUMENT names the fault.
absl::Status CheckStreamedRow(const StreamedRow& streamed, TreeChecksum& checksum);

}  // namespace openefs::metadata
