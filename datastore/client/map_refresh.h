// Waiting for the newest cluster map. A blob of a new placement group can be read at once through
// any front-end, also one whose next poll is still to come.
#pragma once

#include <memory>

#include "absl/functional/any_invocable.h"
#include "datastore/client/operation.h"

namespace openefs::datastore {

// Calls `then` once: when the newest map is in place, when nobody has told it within a second, or
// when the client stops. The client lives until `then` has returned.
void AfterMapRefresh(const std::shared_ptr<ClientContext>& context,
                     absl::AnyInvocable<void()> then);

}  // namespace openefs::datastore
