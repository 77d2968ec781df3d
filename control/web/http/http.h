// An HTTP request and its answer as the API's code sees them; the server itself is
// control/web/http/http_server.h.
#pragma once

#include <string>
#include <utility>
#include <vector>

namespace openefs::control {

struct HttpRequest {
  std::string method;  // "GET"
  std::string target;  // path and query as they came, percent-encoded
  // In the order of their arrival; names in lower case, values without spaces around them.
  std::vector<std::pair<std::string, std::string>> headers;
  std::string body;
  std::string client;    // IP address; behind a declared proxy, the one that the proxy names
  bool secure = false;   // the client has used TLS
  bool proxied = false;  // it came through a declared proxy
  bool exposed = false;  // the client has used neither TLS nor loopback

  // Null: there is none. The first one of several.
  const std::string* Header(const std::string& lower_case_name) const;
};

struct HttpResponse {
  int status = 200;
  std::vector<std::pair<std::string, std::string>> headers;  // besides length, date and connection
  std::string body;
};

}  // namespace openefs::control
