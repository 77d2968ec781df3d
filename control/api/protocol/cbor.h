// CBOR (RFC 8949) as CloudWatch's clients use it in the protocol Smithy RPC v2. Pure.
#pragma once

#include <boost/json/object.hpp>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace openefs::control {

// A timestamp becomes its number of seconds, and no bytes are an empty map. Byte strings, which
// no request has, are refused.
absl::StatusOr<boost::json::object> DecodeCbor(std::string_view bytes);

// All numbers in CloudWatch's replies are doubles, and those in members named Timestamp or
// Timestamps are tagged as times.
std::string EncodeCbor(const boost::json::object& members);

}  // namespace openefs::control
