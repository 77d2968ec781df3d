// Requests for tests, written down as they go over the wire.
#pragma once

#include <cstdint>
#include <string>

#include "control/web/http/http.h"
#include "control/web/http/signature.h"

namespace openefs::control {

// "GET /path HTTP/1.1\nHost: example\n\nbody"
HttpRequest ParseRequest(const std::string& text);

// Adds an x-amz-date, the host if there is none, and a signature over all fields.
void SignRequest(HttpRequest& request, const std::string& access_key, const std::string& secret,
                 int64_t unix_seconds, const std::string& service = "elasticfilesystem");

// As HTTP/1.1 sends it.
std::string WireText(const HttpRequest& request);

}  // namespace openefs::control
