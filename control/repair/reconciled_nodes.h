// Records which data nodes reconciliation has checked since they last restarted or found damage.
// Until it has, nobody knows what such a node lacks.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "absl/status/statusor.h"
#include "common/ids.h"
#include "metadata/client/record_store.h"
#include "proto/datastore.pb.h"

namespace openefs::control {

// Changes whenever the node may have lost fragments. 0: it never has.
uint64_t LossMark(NodeId node, const pb::DataNodeStatus& status);
using LossMarks = std::map<NodeId, uint64_t>;

absl::StatusOr<std::set<uint64_t>> ReadReconciledMarks(metadata::RecordStore& records);
// Adds the marks of `checked`, and drops all that are not `current`.
absl::Status RecordReconciledMarks(metadata::RecordStore& records, const LossMarks& checked,
                                   const LossMarks& current);

}  // namespace openefs::control
