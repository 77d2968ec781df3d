// Records which data nodes reconciliation has checked since they last restarted or found damage.
// Until it has, nobody knows what such a node lacks.
#pragma once

#include <cstdint>
#include <set>

#include "absl/status/statusor.h"
#include "common/ids.h"
#include "metadata/client/record_store.h"
#include "proto/datastore.pb.h"

namespace openefs::control {

// Changes whenever the node may have lost fragments. 0: it never has.
uint64_t LossMark(NodeId node, const pb::DataNodeStatus& status);
// Is recorded for as long as a node is known to be in its store's first run, whose loss mark is 0.
inline uint64_t FirstRunMark(NodeId node) { return node; }
// Whether all that the node lacks is known. A clean restart does not change that.
bool IsReconciled(const std::set<uint64_t>& marks, NodeId node, const pb::DataNodeStatus& status);

absl::StatusOr<std::set<uint64_t>> ReadReconciledMarks(metadata::RecordStore& records);
absl::Status RecordReconciledMarks(metadata::RecordStore& records, const std::set<uint64_t>& marks);

}  // namespace openefs::control
