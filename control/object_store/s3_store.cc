#include "control/object_store/s3_store.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/mutex.h"
#include "common/random.h"
#include "common/return_if_error.h"
#include "common/sigv4.h"
#include "common/text.h"
#include "control/http/http_client.h"
#include "control/http/uri.h"
#include "control/object_store/xml_fields.h"
#include "control/outside_kms/instance_credentials.h"

namespace openefs::control {
namespace {

// Some seconds of backoff in total. Jobs outlast a longer outage by repeating their step.
constexpr int kS3Attempts = 6;
// Lets a pack pass a link of 1 Mbit/s. A dead connection hits the stall timeout much earlier.
constexpr int64_t kS3TimeoutMs = 15 * 60'000;
// Enough for a petabyte of packs, and ends the listing of a server that never does.
constexpr int kMaxListPages = 100'000;
constexpr size_t kMaxS3MessageBytes = 300;

bool IsAlphanumericOr(const std::string& text, std::string_view others) {
  return !text.empty() && std::ranges::all_of(text, [others](char c) {
    return absl::ascii_isalnum(c) || others.find(c) != others.npos;
  });
}

// UNAVAILABLE means that a retry may help.
absl::StatusCode CodeOfS3Error(int status, const std::string& code) {
  if (status == 404 && code == "NoSuchKey") return absl::StatusCode::kNotFound;
  if (status == 412) return absl::StatusCode::kAlreadyExists;
  if (status == 501 || code == "NotImplemented") return absl::StatusCode::kUnimplemented;
  if (status == 507 || absl::StrContains(code, "QuotaExceeded"))
    return absl::StatusCode::kResourceExhausted;
  if (status >= 500 || status == 408 || status == 429 || code == "RequestTimeout" ||
      code == "OperationAborted" || code == "ConditionalRequestConflict" ||
      code == "XAmzContentSHA256Mismatch") {
    return absl::StatusCode::kUnavailable;
  }
  return status == 401 || status == 403 ? absl::StatusCode::kPermissionDenied
                                        : absl::StatusCode::kFailedPrecondition;
}

absl::Status S3Error(const HttpResponse& response) {
  const XmlFields error(response.body);
  const std::string code = error.First("/Error/Code");
  std::string message = absl::StrCat("HTTP status ", response.status);
  for (const std::string& detail : {code, error.First("/Error/Message")}) {
    if (!detail.empty()) absl::StrAppend(&message, ": ", detail);
  }
  return {CodeOfS3Error(response.status, code), ToValidUtf8(message, kMaxS3MessageBytes)};
}

class S3Store final : public ObjectStore {
 public:
  S3Store(S3Options options, std::string bucket, std::string prefix,
          std::shared_ptr<StopSignal> signal)
      : options_(std::move(options)),
        bucket_(std::move(bucket)),
        prefix_(std::move(prefix)),
        signal_(std::move(signal)),
        machine_role_(signal_) {}

  absl::Status Put(const std::string& name, std::string bytes) override {
    return Send(PutRequest(name, std::move(bytes))).status();
  }

  // The two reads stand in for the condition on a server that ignores or refuses it. The second
  // also recognizes this call's own write after a lost response.
  absl::Status Create(const std::string& name, const std::string& bytes) override {
    absl::Status status = CheckContents(name, bytes);
    if (!absl::IsNotFound(status)) return status;
    HttpRequest request = PutRequest(name, bytes);
    request.headers.emplace_back("if-none-match", "*");
    status = Send(std::move(request)).status();
    if (absl::IsUnimplemented(status)) status = Put(name, bytes);
    return status.ok() || absl::IsAlreadyExists(status) ? ConfirmCreation(name, bytes) : status;
  }

  absl::StatusOr<std::string> Get(const std::string& name, uint64_t offset,
                                  size_t length) override {
    HttpRequest request = ObjectRequest("GET", name);
    request.headers.emplace_back("range", absl::StrCat("bytes=", offset, "-", offset + length - 1));
    absl::StatusOr<HttpResponse> response = Send(std::move(request));
    if (!response.ok()) return response.status();
    if (response->status == 416) return std::string();
    if (response->status != 206) response->body.erase(0, offset);  // the server ignored the range
    response->body.resize(std::min(length, response->body.size()));
    return std::move(response->body);
  }

  absl::Status ListWithSizes(const std::string& prefix, SizeVisitor visit) override {
    std::string token;
    for (int pages = 0; pages < kMaxListPages; ++pages) {
      const absl::StatusOr<HttpResponse> response = Send(ListRequest(prefix, token));
      if (!response.ok()) return response.status();
      const XmlFields page(response->body);
      const std::vector<std::string> keys = page.All("/ListBucketResult/Contents/Key");
      const std::vector<std::string> sizes = page.All("/ListBucketResult/Contents/Size");
      for (size_t i = 0; i < keys.size(); ++i) {
        uint64_t bytes = 0;
        if (sizes.size() != keys.size() || !absl::SimpleAtoi(sizes[i], &bytes))
          return absl::UnavailableError(options_.endpoint + " listed an object without its size");
        if (keys[i].starts_with(prefix_ + prefix))
          OPENEFS_RETURN_IF_ERROR(visit(keys[i].substr(prefix_.size()), bytes));
      }
      if (page.First("/ListBucketResult/IsTruncated") == "false") return absl::OkStatus();
      const std::string next = page.First("/ListBucketResult/NextContinuationToken");
      if (next.empty() || next == token) break;
      token = next;
    }
    return absl::UnavailableError(options_.endpoint +
                                  " returned an incomplete or malformed listing");
  }

  absl::Status Delete(const std::string& name) override {
    const absl::Status status = Send(ObjectRequest("DELETE", name)).status();
    return absl::IsNotFound(status) ? absl::OkStatus() : status;
  }

 private:
  HttpRequest ObjectRequest(const char* method, const std::string& name) const {
    HttpRequest request;
    request.method = method;
    request.target = absl::StrCat("/", bucket_, "/", prefix_, name);
    return request;
  }

  HttpRequest PutRequest(const std::string& name, std::string bytes) const {
    HttpRequest request = ObjectRequest("PUT", name);
    request.headers.emplace_back("content-type", "application/octet-stream");
    request.body = std::move(bytes);
    return request;
  }

  HttpRequest ListRequest(const std::string& prefix, const std::string& token) const {
    HttpRequest request;
    request.method = "GET";
    request.target =
        absl::StrCat("/", bucket_, "?list-type=2&prefix=", PercentEncode(prefix_ + prefix));
    if (!token.empty()) request.target += "&continuation-token=" + PercentEncode(token);
    return request;
  }

  // Exponential backoff with jitter. All requests are idempotent.
  absl::StatusOr<HttpResponse> Send(HttpRequest request) {
    request.headers.emplace_back("host",
                                 options_.endpoint.substr(options_.endpoint.find("//") + 2));
    request.headers.emplace_back("x-amz-content-sha256", Sha256Hex(request.body));
    const auto unsigned_headers = request.headers;
    int64_t backoff_ms = options_.first_backoff_ms;
    for (int attempt = 1;; ++attempt, backoff_ms *= 2) {
      request.headers = unsigned_headers;
      absl::StatusOr<HttpResponse> response = SignAndSend(request);
      if (response.ok()) return response;
      if (!absl::IsUnavailable(response.status()) || attempt == kS3Attempts) {
        return absl::Status(
            response.status().code(),
            absl::StrCat(request.method, " ", options_.endpoint,
                         std::string(PathOf(request.target)), ": ", response.status().message()));
      }
      const auto jitter_ms =
          static_cast<int64_t>(SystemRandom::Get()->Next64() % (backoff_ms / 2 + 1));
      if (!signal_->Sleep(backoff_ms - jitter_ms)) return absl::CancelledError("stopping");
    }
  }

  absl::StatusOr<HttpResponse> SignAndSend(HttpRequest& request) {
    const absl::StatusOr<Credentials> credentials = CurrentCredentials();
    if (!credentials.ok()) return absl::UnavailableError(credentials.status().message());
    Sign(*credentials, options_.region, "s3", SystemClock::Get()->WallMs() / 1'000, &request);
    std::unique_ptr<HttpClient> client = TakeClient();
    absl::StatusOr<HttpResponse> response = client->Send(options_.endpoint, request);
    if (!response.ok()) return response;
    {
      MutexLock lock(mu_);
      idle_clients_.push_back(std::move(client));
    }
    const bool is_past_end = response->status == 416 && request.Header("range") != nullptr;
    if (response->status / 100 == 2 || is_past_end) return response;
    return S3Error(*response);
  }

  absl::StatusOr<Credentials> CurrentCredentials() {
    if (options_.credentials.has_value()) return *options_.credentials;
    MutexLock lock(mu_);
    return machine_role_.Get();
  }

  std::unique_ptr<HttpClient> TakeClient() {
    MutexLock lock(mu_);
    if (idle_clients_.empty()) {
      return std::make_unique<HttpClient>("", signal_,
                                          HttpClientOptions{.timeout_ms = kS3TimeoutMs,
                                                            .max_response_bytes = kMaxObjectBytes,
                                                            .ca_pem = options_.ca_pem});
    }
    std::unique_ptr<HttpClient> client = std::move(idle_clients_.back());
    idle_clients_.pop_back();
    return client;
  }

  const S3Options options_;
  const std::string bucket_;
  const std::string prefix_;  // empty, or ends with a slash
  const std::shared_ptr<StopSignal> signal_;

  Mutex mu_;
  InstanceCredentials machine_role_ ABSL_GUARDED_BY(mu_);
  std::vector<std::unique_ptr<HttpClient>> idle_clients_ ABSL_GUARDED_BY(mu_);
};

}  // namespace

absl::StatusOr<std::unique_ptr<ObjectStore>> MakeS3Store(S3Options options,
                                                         std::shared_ptr<StopSignal> signal) {
  const std::vector<std::string> parts = absl::StrSplit(options.url, '/', absl::SkipEmpty());
  const auto needs_no_escaping = [](const std::string& part) {
    return IsAlphanumericOr(part, "-._") && part != "." && part != "..";
  };
  if (!options.url.starts_with(kS3Scheme) || parts.size() < 2 ||
      !std::all_of(parts.begin() + 1, parts.end(), needs_no_escaping)) {
    return absl::InvalidArgumentError(
        options.url + ": expected s3://BUCKET[/PREFIX], with letters, digits and - . _ / only");
  }
  if (!IsAlphanumericOr(options.region, "-._"))
    return absl::InvalidArgumentError("invalid region: " + options.region);
  if (options.endpoint.ends_with('/')) options.endpoint.pop_back();
  const std::pair<std::string, std::string> origin =
      absl::StrSplit(options.endpoint, absl::MaxSplits("://", 1));
  if ((origin.first != "https" && origin.first != "http") ||
      !IsAlphanumericOr(origin.second, "-._:[]")) {
    return absl::InvalidArgumentError(options.endpoint +
                                      ": expected the endpoint as https://HOST[:PORT]");
  }
  std::string prefix;
  for (size_t i = 2; i < parts.size(); ++i) prefix += parts[i] + "/";
  return std::make_unique<S3Store>(std::move(options), parts[1], std::move(prefix),
                                   std::move(signal));
}

}  // namespace openefs::control
