// Where a data node's index lives: in the data directory, or outside it on a faster disk.
//
//   DATA_DIR/index                        if this exists, it is the newest index
//   DATA_DIR/index_place                  the directory outside, and the ids of the last two runs
//   INDEX_DIR/nodeN-CLUSTER-STORE/index   one directory for each store, with a lock of its own
//   INDEX_DIR/nodeN-CLUSTER-STORE/run     the id of the last run that used this index
//
// Two disks can be restored, copied and mounted apart. An index outside is therefore used only if
// the data directory knows its run, and if it is not ahead of the segments. Any other is rebuilt.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "common/store_directory.h"
#include "datastore/node/data_node.h"

namespace openefs::datastore {

struct IndexPlace {
  std::string directory;
  std::unique_ptr<StoreDirectory> lock;  // null in the data directory, which has its own

  bool is_outside() const { return lock != nullptr; }
  std::string IndexPath() const { return directory + "/index"; }
};

// Whether the closed index at a path agrees with the segment files.
using FitsLog = std::function<absl::StatusOr<bool>(const std::string& index_path)>;

// Moves the index to where `options` want it. Afterwards that place has an index that can be used,
// or none. A crash or an error leaves the index where the next call finds it. The caller holds the
// data directory's lock. FAILED_PRECONDITION: index_directory does not exist.
absl::StatusOr<IndexPlace> PlaceIndex(const DataNodeOptions& options, const std::string& store_id,
                                      const FitsLog& fits_log);

}  // namespace openefs::datastore
