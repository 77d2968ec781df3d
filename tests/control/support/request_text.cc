#include "tests/control/support/request_text.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"

namespace openefs::control {

HttpRequest ParseRequest(const std::string& text) {
  HttpRequest request;
  size_t at = text.find('\n');
  const std::string first = text.substr(0, at++);
  const size_t blank = first.find(' ');
  request.method = first.substr(0, blank);
  request.target = first.substr(blank + 1, first.rfind(' ') - blank - 1);
  while (at < text.size() && text[at] != '\n') {
    const size_t end = std::min(text.find('\n', at), text.size());
    const size_t colon = text.find(':', at);
    const std::string value(absl::StripAsciiWhitespace(text.substr(colon + 1, end - colon - 1)));
    request.headers.emplace_back(absl::AsciiStrToLower(text.substr(at, colon - at)), value);
    at = end + 1;
  }
  if (at < text.size()) request.body = text.substr(at + 1);
  request.client = "10.0.0.9";
  request.secure = true;
  return request;
}

void SignRequest(HttpRequest& request, const std::string& access_key, const std::string& secret,
                 int64_t unix_seconds, const std::string& service) {
  if (request.Header("host") == nullptr) request.headers.emplace_back("host", "api.test");
  Sign({access_key, secret}, "us-east-1", service, unix_seconds, &request);
}

std::string WireText(const HttpRequest& request) {
  std::string text = absl::StrCat(request.method, " ", request.target, " HTTP/1.1\r\n");
  for (const auto& [name, value] : request.headers) {
    absl::StrAppend(&text, name, ": ", value, "\r\n");
  }
  if (!request.body.empty()) {
    absl::StrAppend(&text, "Content-Length: ", request.body.size(), "\r\n");
  }
  return absl::StrCat(text, "\r\n", request.body);
}

}  // namespace openefs::control
