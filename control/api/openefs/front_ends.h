// The front-ends that serve now, as the leader of the system group has heard from them.
#pragma once

#include "absl/status/statusor.h"
#include "control/core/resources/action.h"
#include "proto/metadata.pb.h"

namespace openefs::control::api {

// None and not `complete` while it is not known, or by a leader that does not follow them yet.
// UNAVAILABLE: it did not answer within two seconds. Blocks; any thread.
absl::StatusOr<pb::FrontEndsResult> ListFrontEnds(const ApiServices& services);

}  // namespace openefs::control::api
