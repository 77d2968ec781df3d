// Copies the rows that can still be read out of a damaged RocksDB.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "common/crypto/node_key.h"
#include "metadata/kv/kv.h"

namespace openefs::metadata {

// The keys in [begin, end), of which it is not known which had rows.
struct LostKeys {
  std::string begin;
  std::string end;
};

struct LostRows {
  std::vector<std::string> values;  // the keys of rows whose large value cannot be read
  std::vector<LostKeys> ranges;     // of damaged blocks and tables
};

// `store` is the database's own directory, which stays as it is. `scratch` is created on the same
// file system, for links to its files. DATA_LOSS: its MANIFEST is damaged, so no row can be
// trusted.
absl::StatusOr<LostRows> CopyReadableRows(const std::string& store, const std::string& scratch,
                                          const NodeKeyPtr& node_key, KvEngine* target);

}  // namespace openefs::metadata
