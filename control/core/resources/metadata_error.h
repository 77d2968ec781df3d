// What a client of the API hears when the metadata service could not do its part.
#pragma once

#include "absl/status/status.h"
#include "control/core/resources/action.h"

namespace openefs::control {

// 503 for what passes, so that SDKs try again: there is no leader for the moment, or nobody knows
// whether a change has happened. 400 for what only an operator can mend, because clients would
// repeat for an hour what can't succeed. 500 for what should not happen at all. `status` is not OK.
ApiError ErrorOf(const absl::Status& status);

}  // namespace openefs::control
