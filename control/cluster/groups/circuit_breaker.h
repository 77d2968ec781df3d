// Keeps background jobs from waiting again and again for a group that has no leader.
#pragma once

#include <memory>
#include "metadata/client/metadata_client.h"

namespace openefs::control {

// After `client` has lost its patience with a namespace group, calls to that group are UNAVAILABLE
// at once, until it answers a probe. `client` outlives the result.
std::unique_ptr<metadata::MetadataClient> WithCircuitBreaker(metadata::MetadataClient* client);

}  // namespace openefs::control
