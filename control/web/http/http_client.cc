#include "control/web/http/http_client.h"

#include <curl/curl.h>

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/check.h"
#include "control/web/http/curl_options.h"

namespace openefs::control {
namespace {

constexpr long kConnectMs = 3'000;
// libcurl's timeouts include the lookup of a name. The C library waits 5 s for each name server
// that is down, and has at most three.
constexpr long kNameLookupMs = 11'000;

long LookupAllowanceMs(const std::string& origin) {
  const std::string_view host = std::string_view(origin).substr(origin.find("//") + 2);
  const bool is_address = host.starts_with('[') || host.starts_with("localhost") ||
                          host.find_first_not_of("0123456789.:") == std::string_view::npos;
  return is_address ? 0 : kNameLookupMs;
}

struct ResponseBody {
  std::string& bytes;
  size_t max_bytes;
};

struct FreeFields {
  void operator()(curl_slist* fields) const { curl_slist_free_all(fields); }
};
using Fields = std::unique_ptr<curl_slist, FreeFields>;

// Fewer bytes taken than there are end the request.
size_t TakeBytes(const char* bytes, size_t, size_t count, void* answer) {
  const ResponseBody& body = *static_cast<ResponseBody*>(answer);
  if (body.bytes.size() + count > body.max_bytes) return 0;
  body.bytes.append(bytes, count);
  return count;
}

struct Progress {
  const StopSignal& signal;
  const HttpClient::OnProgress& listener;
  curl_off_t sent = 0;
  curl_off_t received = 0;
};

// The counts begin anew if libcurl repeats a request on a fresh connection.
int TellProgress(void* state, curl_off_t, curl_off_t received, curl_off_t, curl_off_t sent) {
  Progress& progress = *static_cast<Progress*>(state);
  progress.listener(std::max<curl_off_t>(sent - std::exchange(progress.sent, sent), 0),
                    std::max<curl_off_t>(received - std::exchange(progress.received, received), 0));
  return progress.signal.Stopped() ? 1 : 0;
}

Fields FieldsOf(const HttpRequest& request) {
  curl_slist* fields = curl_slist_append(nullptr, "Expect:");  // saves large bodies a round trip
  for (const auto& [name, value] : request.headers) {
    fields = curl_slist_append(fields, absl::StrCat(name, ": ", value).c_str());
  }
  return Fields(fields);
}

}  // namespace

HttpClient::HttpClient(std::string authorities, std::shared_ptr<StopSignal> signal,
                       HttpClientOptions options)
    : authorities_(std::move(authorities)),
      signal_(std::move(signal)),
      options_(std::move(options)),
      curl_(curl_easy_init()) {
  OPENEFS_CHECK(curl_ != nullptr);
}

HttpClient::~HttpClient() { curl_easy_cleanup(curl_); }

absl::StatusOr<HttpResponse> HttpClient::Send(const std::string& origin, const HttpRequest& request,
                                              const OnProgress& on_progress) {
  const std::string url = origin + request.target;
  const Fields fields = FieldsOf(request);
  HttpResponse answer;
  ResponseBody body{answer.body, options_.max_response_bytes};
  char error[CURL_ERROR_SIZE] = {};
  const long lookup_ms = LookupAllowanceMs(origin);
  curl_easy_reset(curl_);  // the connection stays
  curl_easy_setopt(curl_, CURLOPT_URL, url.c_str());
  curl_easy_setopt(curl_, CURLOPT_PROTOCOLS_STR, "http,https");
  // Keys and credentials go in clear only within this machine, so not by a proxy of the
  // environment.
  if (!absl::StartsWith(origin, "https://")) curl_easy_setopt(curl_, CURLOPT_PROXY, "");
  curl_easy_setopt(curl_, CURLOPT_CUSTOMREQUEST, request.method.c_str());
  curl_easy_setopt(curl_, CURLOPT_HTTPHEADER, fields.get());
  if (!request.body.empty()) {
    curl_easy_setopt(curl_, CURLOPT_POSTFIELDSIZE, static_cast<long>(request.body.size()));
    curl_easy_setopt(curl_, CURLOPT_POSTFIELDS, request.body.data());
  }
  SetTrustedAuthorities(curl_, authorities_, options_.ca_pem);
  curl_easy_setopt(curl_, CURLOPT_CONNECTTIMEOUT_MS, kConnectMs + lookup_ms);
  curl_easy_setopt(curl_, CURLOPT_TIMEOUT_MS, static_cast<long>(options_.timeout_ms) + lookup_ms);
  curl_easy_setopt(curl_, CURLOPT_LOW_SPEED_LIMIT, 1L);
  curl_easy_setopt(curl_, CURLOPT_LOW_SPEED_TIME, static_cast<long>(options_.stall_timeout_s));
  curl_easy_setopt(curl_, CURLOPT_BUFFERSIZE, 256L << 10);
  EndTransferOnStop(curl_, signal_.get());
  Progress progress{*signal_, on_progress};
  if (on_progress) {
    curl_easy_setopt(curl_, CURLOPT_XFERINFOFUNCTION, &TellProgress);
    curl_easy_setopt(curl_, CURLOPT_XFERINFODATA, &progress);
  }
  curl_easy_setopt(curl_, CURLOPT_WRITEFUNCTION, &TakeBytes);
  curl_easy_setopt(curl_, CURLOPT_WRITEDATA, &body);
  curl_easy_setopt(curl_, CURLOPT_ERRORBUFFER, error);
  const CURLcode code = curl_easy_perform(curl_);
  curl_easy_setopt(curl_, CURLOPT_NOPROGRESS, 1L);  // the handle outlives `progress`
  has_timed_out_ = code == CURLE_OPERATION_TIMEDOUT;
  if (code == CURLE_WRITE_ERROR) {
    return absl::UnavailableError(absl::StrCat("the response exceeds ", body.max_bytes, " bytes"));
  }
  if (code != CURLE_OK) {
    return absl::UnavailableError(error[0] != '\0' ? error : curl_easy_strerror(code));
  }
  long status = 0;
  curl_easy_getinfo(curl_, CURLINFO_RESPONSE_CODE, &status);
  answer.status = static_cast<int>(status);
  for (curl_header* field = nullptr;
       (field = curl_easy_nextheader(curl_, CURLH_HEADER, -1, field)) != nullptr;) {
    answer.headers.emplace_back(absl::AsciiStrToLower(field->name), field->value);
  }
  return answer;
}

}  // namespace openefs::control
