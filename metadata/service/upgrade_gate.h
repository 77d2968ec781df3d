// The leader of a group below kOldestServedRules runs only what status, finalization and the
// removal of a lost replica need. So no other code has to know how such a group behaves.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "absl/status/statusor.h"
#include "proto/metadata.pb.h"

namespace openefs::metadata {

using GateAnswer = absl::StatusOr<std::unique_ptr<pb::SegmentResponse>>;

// None: the request may run. Jobs hear that another process has their lease, and all others get
// UNAVAILABLE, so that they wait as they do for a leader.
std::optional<GateAnswer> AnswerAtUpgradeGate(const pb::SegmentRequest& request, uint32_t rules);

}  // namespace openefs::metadata
