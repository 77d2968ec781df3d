// For callers that compare the fragments which data nodes list with their blobs.
#pragma once

#include <cstdint>

#include "datastore/codes/stripe.h"

namespace openefs::datastore {

// The stored bytes of fragment `index`, which must be below `code.n()`.
inline uint32_t FragmentLength(const CodeSpec& code, uint32_t blob_length, uint32_t index) {
  return Stripe(code, blob_length).LengthOf(static_cast<int>(index));
}

}  // namespace openefs::datastore
