// Keeps the bytes of files out of messages: they are taken from their fields before a message is
// encoded, travel as the payload of its frame, and are put back after it is parsed.
#pragma once

#include <string>

#include "absl/container/inlined_vector.h"
#include "common/buffer.h"

namespace openefs::calls {

// Fields of one message, in an order that both ends find. They must still be found when empty.
using PayloadFields = absl::InlinedVector<std::string*, 4>;

// Empties the fields. The payload has the length of each in four bytes, little-endian, then its
// bytes.
BufferList TakePayload(const PayloadFields& fields);

// An empty payload leaves the fields as they are. False: it is not one of these fields.
bool RestorePayload(const BufferList& payload, const PayloadFields& fields);

}  // namespace openefs::calls
