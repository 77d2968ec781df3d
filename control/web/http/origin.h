// Who has sent a request and how, also behind proxies. Pure.
#pragma once

#include <string>
#include <vector>

#include "control/web/http/http.h"

namespace openefs::control {

// `request` has the `client` and `secure` of its connection. If that comes from one of `proxies`,
// X-Forwarded-For and X-Forwarded-Proto replace them. Sets `proxied` and `exposed`.
// False: a proxy has named a client that is no IP address.
[[nodiscard]] bool FindOrigin(const std::vector<std::string>& proxies, HttpRequest& request);

bool IsLoopbackClient(const std::string& address);

}  // namespace openefs::control
