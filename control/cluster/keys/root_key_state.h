// How a cluster stands with its root key: whoever loses that loses everything, and one that is
// being changed is needed until all is written anew.
#pragma once

#include <boost/json/object.hpp>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "common/ids.h"
#include "control/cluster/nodes/metadata_nodes.h"
#include "metadata/client/record_store.h"

namespace openefs::control {

struct RootKeyState {
  bool encrypts = false;               // there is one
  bool saved = false;                  // `openefs cluster backup-keys` has saved it
  bool records_need_old = false;       // something in the cluster's records
  std::vector<NodeId> nodes_need_old;  // metadata nodes with such files
  std::vector<NodeId> silent_nodes;    // members that may have some: they do not answer
};

// Statuses are those of the record store. Blocks.
absl::StatusOr<RootKeyState> ReadRootKeyState(metadata::RecordStore& records,
                                              const MetadataNodes& nodes);
boost::json::object Describe(const RootKeyState& state);

// For who has saved the root keys that the cluster uses.
absl::Status NoteRootKeySaved(metadata::RecordStore& records);

}  // namespace openefs::control
