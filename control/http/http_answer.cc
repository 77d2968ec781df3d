#include "control/http/http_answer.h"

#include <time.h>

#include <cstdio>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "control/http/request_id.h"

namespace openefs::control {
namespace {

// RFC 9112 4: it may be missing, and is for those who read along.
const char* ReasonOf(int status) {
  switch (status) {
    case 200:
      return "OK";
    case 201:
      return "Created";
    case 202:
      return "Accepted";
    case 204:
      return "No Content";
    case 303:
      return "See Other";
    case 304:
      return "Not Modified";
    case 400:
      return "Bad Request";
    case 401:
      return "Unauthorized";
    case 403:
      return "Forbidden";
    case 404:
      return "Not Found";
    case 409:
      return "Conflict";
    case 413:
      return "Content Too Large";
    case 429:
      return "Too Many Requests";
    case 431:
      return "Request Header Fields Too Large";
    case 500:
      return "Internal Server Error";
    case 503:
      return "Service Unavailable";
    default:
      return "";
  }
}

// RFC 9110 5.6.7, without the locale that strftime would follow.
std::string HttpDate(int64_t unix_seconds) {
  constexpr const char* kDays[] = {"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"};
  constexpr const char* kMonths[] = {"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                     "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
  const time_t seconds = unix_seconds;
  tm utc{};
  gmtime_r(&seconds, &utc);
  char text[64];
  std::snprintf(text, sizeof text, "%s, %02d %s %04d %02d:%02d:%02d GMT", kDays[utc.tm_wday],
                utc.tm_mday, kMonths[utc.tm_mon], utc.tm_year + 1900, utc.tm_hour, utc.tm_min,
                utc.tm_sec);
  return text;
}

// A value may have come from a client, who must not write fields of his own.
void AppendField(const std::string& name, const std::string& value, std::string& head) {
  absl::StrAppend(&head, name, ": ");
  for (const char c : value) head += static_cast<unsigned char>(c) < 0x20 ? ' ' : c;
  head += "\r\n";
}

}  // namespace

std::string HeadOf(const HttpResponse& response, int64_t unix_seconds,
                   const std::string& request_id, bool keep_alive) {
  std::string head =
      absl::StrCat("HTTP/1.1 ", response.status, " ", ReasonOf(response.status), "\r\n");
  AppendField("Date", HttpDate(unix_seconds), head);
  bool has_id = false;
  for (const auto& [name, value] : response.headers) {
    has_id |= absl::EqualsIgnoreCase(name, kRequestIdHeader);
    AppendField(name, value, head);
  }
  if (!has_id) AppendField(kRequestIdHeader, request_id, head);
  if (MayHaveBody(response.status)) {
    AppendField("Content-Length", std::to_string(response.body.size()), head);
  }
  AppendField("Connection", keep_alive ? "keep-alive" : "close", head);
  return head + "\r\n";
}

bool MayHaveBody(int status) { return status >= 200 && status != 204 && status != 304; }

HttpResponse Failure(int status, const std::string& code) {
  return {status, {{"x-amzn-ErrorType", code}}, ""};
}

HttpResponse Refusal(int status, const std::string& code, const std::string& message) {
  return {status,
          {{"Content-Type", "application/json"}, {"x-amzn-ErrorType", code}},
          absl::StrCat(R"({"ErrorCode":")", code, R"(","Message":")", message, R"("})")};
}

}  // namespace openefs::control
