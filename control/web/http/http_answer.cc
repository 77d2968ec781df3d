#include "control/web/http/http_answer.h"

#include <algorithm>
#include <boost/beast/http/message.hpp>
#include <boost/beast/http/write.hpp>
#include <cstdio>
#include <ctime>
#include <sstream>

#include "absl/strings/str_cat.h"
#include "common/metrics/metrics.h"
#include "control/web/http/request_id.h"

namespace openefs::control {
namespace {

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
std::string WithoutControls(std::string value) {
  std::ranges::replace_if(
      value, [](unsigned char c) { return c < 0x20; }, ' ');
  return value;
}

}  // namespace

std::string HeadOf(const HttpResponse& response, int64_t unix_seconds,
                   const std::string& request_id, bool keep_alive) {
  boost::beast::http::response_header<> head;
  head.result(static_cast<unsigned>(response.status));
  head.insert("Date", HttpDate(unix_seconds));
  for (const auto& [name, value] : response.headers) head.insert(name, WithoutControls(value));
  if (head.count(kRequestIdHeader) == 0) head.insert(kRequestIdHeader, request_id);
  if (MayHaveBody(response.status)) {
    head.insert("Content-Length", std::to_string(response.body.size()));
  }
  head.insert("Connection", keep_alive ? "keep-alive" : "close");
  std::ostringstream text;
  text << head;
  return text.str();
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

HttpResponse Busy() {
  static metrics::Counter& busy =
      metrics::GetCounter("openefs_api_busy_total", "Requests refused because the queue was full");
  busy.Add();
  return Failure(503, "ServiceUnavailable");
}

}  // namespace openefs::control
