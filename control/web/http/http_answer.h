// What an answer looks like on the wire, and the answers that need no action.
#pragma once

#include <cstdint>
#include <string>

#include "control/web/http/http.h"

namespace openefs::control {

// The status line and all fields, with the empty line behind them. `unix_seconds` is what the Date
// field says: the JavaScript SDK corrects its clock by it.
std::string HeadOf(const HttpResponse& response, int64_t unix_seconds,
                   const std::string& request_id, bool keep_alive);

// RFC 9110 6.4.1
bool MayHaveBody(int status);

// For what is no fault of the client's (5xx). It has no body: clients of EC2 expect XML and those
// of EFS JSON, and both take none for what the status says.
HttpResponse Failure(int status, const std::string& code);

// The failure for a request that found no handler in time. It is counted.
HttpResponse Busy();

// For what is not even a request of any of them. `message` is plain text without quotes.
HttpResponse Refusal(int status, const std::string& code, const std::string& message);

}  // namespace openefs::control
