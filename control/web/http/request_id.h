// What names a request in an answer's x-amzn-RequestId, in logs, and in what a user sends to
// whoever runs the cluster.
#pragma once

#include <string>

#include "common/random.h"

namespace openefs::control {

inline constexpr char kRequestIdHeader[] = "x-amzn-RequestId";

// A UUID of version 4, as AWS has it. Any thread, if `random` allows that.
std::string NewRequestId(RandomSource& random);

}  // namespace openefs::control
