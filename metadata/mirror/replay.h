// Brings a store that nobody serves from as far forward as the readable entries allow.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "common/ids.h"
#include "metadata/kv/rocks_kv.h"

namespace openefs::metadata {

struct Replayed {
  uint64_t applied_index = 0;
  uint64_t last_seen_index = 0;  // higher: damage has cut off the entries in between
  int64_t time_ms = 0;           // of the last entry that was applied
};

// Applies the committed entries of a mirror's `copy`, and then those of the node's own log in
// `directory`, which may be damaged. Either may be empty. The store is flushed.
absl::StatusOr<Replayed> ReplayLogs(const std::string& store, GroupId group, const StoreKeys& keys,
                                    const std::string& copy, const std::string& directory);

}  // namespace openefs::metadata
