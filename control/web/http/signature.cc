#include "control/web/http/signature.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <string_view>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "common/crypto/sha256.h"
#include "common/sigv4.h"
#include "control/web/http/uri.h"

namespace openefs::control {
namespace {

constexpr char kAlgorithm[] = "AWS4-HMAC-SHA256";
constexpr char kTerminator[] = "aws4_request";

// Clients sign ten fields or fewer. Each one is looked for in all of a request's, before anything
// is known about who has sent it.
constexpr size_t kMaxSignedHeaders = 100;

using Fault = SignatureError::Kind;

// ---- What the Authorization field says

// "20150830T123600Z" as Unix time.
std::optional<int64_t> ParseTime(const std::string& text) {
  if (text.size() != 16 || text[8] != 'T' || text[15] != 'Z') return std::nullopt;
  const auto number = [&text](size_t at, size_t digits) {
    int value = 0;
    for (size_t i = at; i < at + digits; ++i) {
      if (!absl::ascii_isdigit(static_cast<unsigned char>(text[i]))) return -1;
      value = value * 10 + (text[i] - '0');
    }
    return value;
  };
  const int hour = number(9, 2), minute = number(11, 2), second = number(13, 2);
  const int year = number(0, 4), month = number(4, 2), day = number(6, 2);
  if (std::min({year, month, day, hour, minute, second}) < 0) return std::nullopt;
  const std::chrono::year_month_day date{std::chrono::year(year),
                                         std::chrono::month(static_cast<unsigned>(month)),
                                         std::chrono::day(static_cast<unsigned>(day))};
  if (!date.ok() || hour > 23 || minute > 59 || second > 60) return std::nullopt;
  const int64_t days = std::chrono::sys_days(date).time_since_epoch().count();
  return ((days * 24 + hour) * 60 + minute) * 60 + second;
}

std::string FormatTime(int64_t unix_seconds) {
  const std::chrono::sys_seconds time{std::chrono::seconds(unix_seconds)};
  const auto day = std::chrono::floor<std::chrono::days>(time);
  const std::chrono::year_month_day date{day};
  const std::chrono::hh_mm_ss clock{time - day};
  const auto two = [](auto value) { return absl::Dec(value, absl::kZeroPad2); };
  return absl::StrCat(absl::Dec(static_cast<int>(date.year()), absl::kZeroPad4),
                      two(static_cast<unsigned>(date.month())),
                      two(static_cast<unsigned>(date.day())), "T", two(clock.hours().count()),
                      two(clock.minutes().count()), two(clock.seconds().count()), "Z");
}

std::optional<SignatureError> CheckTime(const std::string& time, int64_t now_ms) {
  const std::optional<int64_t> signed_s = ParseTime(time);
  if (!signed_s) {
    return SignatureError{Fault::kIncomplete,
                          "Date must be in ISO-8601 'basic format'. Got '" + time + "'."};
  }
  const int64_t now_s = now_ms / 1000;
  const int64_t skew_s = kMaxSkewMs / 1000;
  if (*signed_s < now_s - skew_s) {
    return SignatureError{
        Fault::kExpired,
        absl::StrCat("Signature expired: ", time, " is now earlier than ",
                     FormatTime(now_s - skew_s), " (", FormatTime(now_s), " - 15 min.)")};
  }
  if (*signed_s > now_s + skew_s) {
    return SignatureError{
        Fault::kExpired,
        absl::StrCat("Signature not yet current: ", time, " is still later than ",
                     FormatTime(now_s + skew_s), " (", FormatTime(now_s), " + 15 min.)")};
  }
  return std::nullopt;
}

// "Credential=..., SignedHeaders=..., Signature=..." by name.
std::map<std::string, std::string> ParseParameters(std::string_view text) {
  std::map<std::string, std::string> parameters;
  const absl::string_view list(text.data(), text.size());
  for (const absl::string_view parameter : absl::StrSplit(list, ',')) {
    std::pair<std::string, std::string> pair = absl::StrSplit(parameter, absl::MaxSplits('=', 1));
    absl::StripAsciiWhitespace(&pair.first);
    absl::StripAsciiWhitespace(&pair.second);
    parameters.insert(std::move(pair));
  }
  return parameters;
}

std::optional<SignatureError> FindMissing(const std::map<std::string, std::string>& parameters,
                                          const std::string* time) {
  std::vector<std::string> missing;
  for (const char* name : {"Credential", "Signature", "SignedHeaders"}) {
    if (parameters.contains(name)) continue;
    missing.push_back(absl::StrCat("Authorization header requires '", name, "' parameter."));
  }
  if (time == nullptr) {
    missing.emplace_back("Authorization header requires existence of a 'X-Amz-Date' header.");
  }
  if (missing.empty()) return std::nullopt;
  return SignatureError{Fault::kIncomplete, absl::StrJoin(missing, " ")};
}

// "AKIDEXAMPLE/20150830/us-east-1/service/aws4_request"
bool ReadCredential(const std::string& credential, Authorization& authorization) {
  std::vector<std::string> parts = absl::StrSplit(credential, '/');
  if (parts.size() != 5 || parts[0].empty() || parts[4] != kTerminator) return false;
  authorization.access_key = std::move(parts[0]);
  authorization.date = std::move(parts[1]);
  authorization.region = std::move(parts[2]);
  authorization.service = std::move(parts[3]);
  return true;
}

// ---- What was signed

// Without it a request could be sent to another server that knows the same key.
bool SignsHost(const Authorization& authorization) {
  const std::vector<std::string>& names = authorization.signed_headers;
  return std::find(names.begin(), names.end(), "host") != names.end();
}

// The path is taken as it came, and encoded once more. Some clients sign "/b" when they send
// "/a/../b"; the router knows neither, so what is signed is always what is done.
std::string CanonicalPath(const HttpRequest& request) {
  return PercentEncode(PathOf(request.target), "/");
}

// Sorted after the encoding: "%E1" comes before "P".
std::optional<std::string> CanonicalQuery(const HttpRequest& request) {
  std::optional<Pairs> pairs = ParsePairs(QueryOf(request.target));
  if (!pairs) return std::nullopt;
  for (auto& [name, value] : *pairs) {
    name = PercentEncode(name);
    value = PercentEncode(value);
  }
  std::sort(pairs->begin(), pairs->end());
  return absl::StrJoin(*pairs, "&", absl::PairFormatter("="));
}

// Values of several fields of a name follow each other; blanks between words count as one.
std::string CanonicalValue(const HttpRequest& request, const std::string& name) {
  std::vector<std::string> values;
  for (const auto& [field, value] : request.headers) {
    if (field != name) continue;
    values.push_back(value);
    absl::RemoveExtraAsciiWhitespace(&values.back());
  }
  return absl::StrJoin(values, ",");
}

std::string CanonicalRequest(const HttpRequest& request, const std::string& query,
                             const Authorization& authorization) {
  std::string text = absl::StrCat(request.method, "\n", CanonicalPath(request), "\n", query, "\n");
  for (const std::string& name : authorization.signed_headers) {
    absl::StrAppend(&text, name, ":", CanonicalValue(request, name), "\n");
  }
  // CheckSignature has compared a received hash with the body.
  const std::string* hash = request.Header("x-amz-content-sha256");
  absl::StrAppend(&text, "\n", absl::StrJoin(authorization.signed_headers, ";"), "\n",
                  hash != nullptr ? *hash : Sha256Hex(request.body));
  return text;
}

SignatureError Mismatch() {
  return {Fault::kMismatch,
          "The request signature we calculated does not match the signature you provided. Check "
          "your AWS Secret Access Key and signing method. Consult the service documentation for "
          "details."};
}

}  // namespace

std::variant<Authorization, SignatureError> ReadAuthorization(const HttpRequest& request,
                                                              int64_t now_ms) {
  const std::string* field = request.Header("authorization");
  if (field == nullptr) return SignatureError{Fault::kMissing, "Missing Authentication Token"};
  const size_t blank = std::min(field->find(' '), field->size());
  if (field->substr(0, blank) != kAlgorithm) {
    return SignatureError{Fault::kIncomplete,
                          absl::StrCat("Unsupported AWS 'algorithm'. Sign with ", kAlgorithm, ".")};
  }
  const auto parameters = ParseParameters(std::string_view(*field).substr(blank));
  const std::string* time = request.Header("x-amz-date");
  if (auto error = FindMissing(parameters, time)) return *error;
  Authorization authorization;
  authorization.time = *time;
  authorization.signature = parameters.at("Signature");
  authorization.signed_headers = absl::StrSplit(parameters.at("SignedHeaders"), ';');
  if (!ReadCredential(parameters.at("Credential"), authorization)) {
    return SignatureError{Fault::kIncomplete,
                          "Credential must have exactly 5 slash-delimited elements, e.g. "
                          "keyid/date/region/service/aws4_request."};
  }
  if (!SignsHost(authorization) || authorization.signed_headers.size() > kMaxSignedHeaders) {
    return SignatureError{Fault::kIncomplete, "'Host' must be one of at most 100 'SignedHeaders'."};
  }
  if (auto error = CheckTime(authorization.time, now_ms)) return *error;
  if (authorization.date != authorization.time.substr(0, 8)) {
    return SignatureError{Fault::kMismatch,
                          "Date in Credential scope does not match 'X-Amz-Date'."};
  }
  return authorization;
}

std::optional<std::string> SignatureOf(const HttpRequest& request,
                                       const Authorization& authorization,
                                       const std::string& secret) {
  const std::optional<std::string> query = CanonicalQuery(request);
  if (!query) return std::nullopt;
  const SigningScope scope{authorization.date, authorization.region, authorization.service};
  return SignSigv4(secret, scope, authorization.time,
                   CanonicalRequest(request, *query, authorization));
}

void Sign(const Credentials& credentials, const std::string& region, const std::string& service,
          int64_t unix_seconds, HttpRequest* request) {
  const std::string time = FormatTime(unix_seconds);
  request->headers.emplace_back("x-amz-date", time);
  if (!credentials.session_token.empty()) {
    request->headers.emplace_back("x-amz-security-token", credentials.session_token);
  }
  Authorization authorization{
      credentials.access_key, time.substr(0, 8), region, service, {}, "", time};
  std::vector<std::string>& names = authorization.signed_headers;
  for (const auto& field : request->headers) names.push_back(field.first);
  std::sort(names.begin(), names.end());
  const SigningScope scope{authorization.date, region, service};
  request->headers.emplace_back(
      "authorization",
      absl::StrCat(kAlgorithm, " Credential=", credentials.access_key, "/", scope.Text(),
                   ", SignedHeaders=", absl::StrJoin(names, ";"), ", Signature=",
                   SignatureOf(*request, authorization, credentials.secret).value_or("")));
}

std::optional<SignatureError> CheckSignature(const HttpRequest& request,
                                             const Authorization& authorization,
                                             const std::string& secret) {
  const std::string* said_hash = request.Header("x-amz-content-sha256");
  if (said_hash != nullptr && *said_hash != Sha256Hex(request.body)) {
    return SignatureError{Fault::kMismatch,
                          "The value of 'x-amz-content-sha256' does not match the body."};
  }
  const std::optional<std::string> expected = SignatureOf(request, authorization, secret);
  const bool same = expected && SameSignature(authorization.signature, *expected);
  return same ? std::nullopt : std::optional(Mismatch());
}

SignatureError UnknownKey() {
  return {Fault::kUnknownKey, "The security token included in the request is invalid."};
}

}  // namespace openefs::control
