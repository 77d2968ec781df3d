#include "control/web/object_store/s3_client.h"

#include <openssl/evp.h>

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/backoff.h"
#include "common/crypto/sha256.h"
#include "common/hex.h"
#include "common/random.h"
#include "common/text.h"
#include "control/web/http/xml_fields.h"

namespace openefs::control {
namespace {

// Some seconds of backoff in total. Jobs outlast a longer outage by repeating their step.
constexpr int kS3Attempts = 6;
// Amazon needs two at most: to the region, and to a facility within it.
constexpr int kMaxS3Redirects = 5;
constexpr size_t kMaxS3MessageBytes = 300;

// A job's connection must carry 0.5 MiB/s for a second object to begin, and 1 MiB/s for a second
// pack. A request then takes at most twice the horizon.
constexpr LinkLimits kLinkOfJobs{.least_bytes = 8 << 20, .horizon_ms = 16'000};
constexpr LinkLimits kLinkOfClients{.least_bytes = 16 << 20, .horizon_ms = 8'000};
// A refusal frees an NFS client's slot.
constexpr int64_t kClientsWaitForLinkMs = 4'000;
// Shorter requests never wait: probes and marks must not queue behind data.
constexpr size_t kLeastWaitingBytes = 16 << 10;

std::shared_ptr<Link> LinkTo(const std::string& endpoint, const char* direction,
                             const S3Patience& patience) {
  if (!patience.is_for_clients) return Link::Named(absl::StrCat(direction, endpoint), kLinkOfJobs);
  return Link::Named(absl::StrCat("clients' ", direction, endpoint), kLinkOfClients);
}

bool IsThrottling(const HttpResponse& response) {
  if (response.status < 400 || response.status == 404) return false;
  const std::string code = XmlFields(response.body).First("/Error/Code");
  return response.status == 503 || response.status == 504 || response.status == 429 ||
         response.status == 408 || code == "SlowDown" || code == "RequestTimeout";
}

bool IsExpiredToken(const std::string& code) {
  return code == "ExpiredToken" || code == "TokenRefreshRequired";
}

// UNAVAILABLE means that a retry may help.
absl::StatusCode CodeOfS3Error(int status, const std::string& code) {
  if (status == 404 &&
      (code == "NoSuchKey" || code == "NoSuchVersion" || code == "NoSuchLifecycleConfiguration"))
    return absl::StatusCode::kNotFound;
  if (status == 412) return absl::StatusCode::kAlreadyExists;
  if (status == 501 || code == "NotImplemented") return absl::StatusCode::kUnimplemented;
  if (status == 507 || absl::StrContains(code, "QuotaExceeded"))
    return absl::StatusCode::kResourceExhausted;
  constexpr const char* kTransient[] = {"BadDigest",        "ConditionalRequestConflict",
                                        "IncompleteBody",   "InternalError",
                                        "OperationAborted", "RequestTimeout",
                                        "SlowDown",         "XAmzContentSHA256Mismatch"};
  if (status >= 500 || status == 408 || status == 429 || std::ranges::count(kTransient, code) > 0 ||
      IsExpiredToken(code))
    return absl::StatusCode::kUnavailable;
  return status == 401 || status == 403 ? absl::StatusCode::kPermissionDenied
                                        : absl::StatusCode::kFailedPrecondition;
}

absl::Status S3Error(const HttpResponse& response) {
  const XmlFields error(response.body);
  const std::string code = error.First("/Error/Code");
  std::string message = absl::StrCat("HTTP status ", response.status);
  if (response.status / 100 == 2 && code.empty())
    return absl::UnavailableError(message + ", but the answer is not that of an S3 server");
  if (code == "InvalidObjectState") {
    return AsArchived(absl::DataLossError(
        absl::StrCat(message, ": ", code, ": the object is archived, and must be restored first")));
  }
  for (const std::string& detail :
       {code, error.First("/Error/Message"), error.First("/Error/Endpoint")}) {
    if (!detail.empty()) absl::StrAppend(&message, ": ", detail);
  }
  return {CodeOfS3Error(response.status, code), ToValidUtf8(message, kMaxS3MessageBytes)};
}

std::string S3Header(const Pairs& headers, const std::string& name) {
  const auto found = std::ranges::find(headers, name, &Pairs::value_type::first);
  return found == headers.end() ? "" : found->second;
}

bool IsS3Success(const S3Request& request, const HttpResponse& response) {
  if (response.status == 416) return !S3Header(request.headers, "range").empty();
  if (response.status / 100 != 2) return false;
  // A proxy's page has the status 200 too, and CopyObject can report an error after sending it.
  if (request.method != "GET") {
    return absl::StripAsciiWhitespace(response.body).empty() ||
           !XmlFields(response.body).All("/CopyObjectResult").empty();
  }
  if (S3Header(request.headers, "range").empty()) return true;  // the caller parses it
  return !S3Header(response.headers, "content-type").starts_with("text/html") &&
         (response.status == 206 || !S3Header(response.headers, "etag").empty());
}

// Empty unless the response may be a complaint about the request's region.
std::string ExpectedS3Region(const HttpResponse& response) {
  if (response.status / 100 != 3 && response.status != 400) return "";
  const std::string region = S3Header(response.headers, "x-amz-bucket-region");
  return region.empty() ? XmlFields(response.body).First("/Error/Region") : region;
}

// Object Lock requires a checksum. Every server accepts MD5, but OpenSSL in FIPS mode has none.
void AddS3Checksums(S3Request& request) {
  const std::string sha256 = Sha256Hex(request.body);
  request.headers.emplace_back("x-amz-content-sha256", sha256);
  if (request.method != "PUT" || !S3Header(request.headers, "x-amz-copy-source").empty()) return;
  unsigned char md5[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  if (EVP_Digest(request.body.data(), request.body.size(), md5, &size, EVP_md5(), nullptr) == 1) {
    request.headers.emplace_back("content-md5", absl::Base64Escape(std::string(md5, md5 + size)));
  } else {
    request.headers.emplace_back("x-amz-checksum-sha256", absl::Base64Escape(HexToBytes(sha256)));
  }
}

}  // namespace

absl::StatusOr<std::unique_ptr<S3Client>> S3Client::Make(S3Options options,
                                                         std::shared_ptr<StopSignal> signal) {
  OPENEFS_ASSIGN_OR_RETURN(S3Address address, ParseS3Address(options.url, options.endpoint,
                                                             options.region, options.addressing));
  return std::unique_ptr<S3Client>(
      new S3Client(std::move(options), std::move(address), std::move(signal)));
}

S3Client::S3Client(S3Options options, S3Address address, std::shared_ptr<StopSignal> signal)
    : options_(std::move(options)),
      signal_(std::move(signal)),
      uploads_(LinkTo(address.endpoint, "uploads to ", options_.patience)),
      downloads_(LinkTo(address.endpoint, "downloads from ", options_.patience)),
      address_(std::move(address)),
      machine_role_(signal_) {}

// Exponential backoff with jitter.
absl::StatusOr<HttpResponse> S3Client::Send(S3Request request) {
  AddS3Checksums(request);
  Backoff backoff(options_.first_backoff_ms, options_.first_backoff_ms << kS3Attempts);
  const Clock& clock = *SystemClock::Get();
  int64_t last_ms = clock.MonotonicMs() + options_.patience.retry_ms;
  const size_t bytes = std::max(request.body.size(), request.expected_bytes);
  const auto send = [&]() -> absl::StatusOr<HttpResponse> {
    const int64_t began_ms = clock.MonotonicMs();
    Link& link = request.expected_bytes > 0 ? *downloads_ : *uploads_;
    OPENEFS_ASSIGN_OR_RETURN(
        const std::unique_ptr<Link::Turn> turn,
        link.Begin(bytes < kLeastWaitingBytes ? 0 : bytes,
                   options_.patience.is_for_clients ? kClientsWaitForLinkMs : INT64_MAX, *signal_));
    last_ms += clock.MonotonicMs() - began_ms;
    return SendFollowingRedirects(request, *turn);
  };
  for (int attempt = 1;; ++attempt) {
    absl::StatusOr<HttpResponse> response = send();
    if (response.ok() || IsLinkBusy(response.status())) return response;
    if (!absl::IsUnavailable(response.status()) || attempt == kS3Attempts ||
        clock.MonotonicMs() > last_ms) {
      const S3Url url = address().UrlOf(request.name, "");
      const absl::Status error(response.status().code(),
                               absl::StrCat(request.method, " ", url.origin, url.target, ": ",
                                            response.status().message()));
      return IsArchived(response.status()) ? AsArchived(error) : error;
    }
    const int64_t backoff_ms = backoff.NextMs();
    const auto jitter_ms =
        static_cast<int64_t>(SystemRandom::Get()->Next64() % (backoff_ms / 2 + 1));
    if (!signal_->Sleep(backoff_ms - jitter_ms)) return absl::CancelledError("stopping");
  }
}

absl::StatusOr<std::string> S3Client::GetRange(const std::string& name, const std::string& query,
                                               uint64_t offset, size_t length) {
  const std::string range = absl::StrCat("bytes=", offset, "-", offset + length - 1);
  const size_t expected_bytes = length < kMaxObjectBytes ? length : 0;  // all of a small object
  OPENEFS_ASSIGN_OR_RETURN(HttpResponse response,
                           Send({"GET", name, query, {{"range", range}}, "", expected_bytes}));
  if (response.status == 416) return std::string();
  if (response.status != 206) response.body.erase(0, offset);  // the server ignored the range
  response.body.resize(std::min(length, response.body.size()));
  return std::move(response.body);
}

uint64_t S3Client::WindowBytes(ObjectStore::Direction direction) const {
  return (direction == ObjectStore::Direction::kUpload ? uploads_ : downloads_)->WindowBytes();
}

S3Address S3Client::address() const {
  MutexLock lock(mu_);
  return address_;
}

absl::Status S3Client::MalformedListing() const {
  return absl::UnavailableError(options_.endpoint + " returned an incomplete or malformed listing");
}

// A bucket's region is remembered. A Location holds for one request only.
absl::StatusOr<HttpResponse> S3Client::SendFollowingRedirects(S3Request& request,
                                                              Link::Turn& turn) {
  S3Address bucket = address();
  S3Url url = bucket.UrlOf(request.name, request.query);
  for (int redirects = 0; redirects <= kMaxS3Redirects; ++redirects) {
    OPENEFS_ASSIGN_OR_RETURN(HttpResponse response, SignAndSend(request, url, bucket.region, turn));
    if (IsS3Success(request, response)) return response;
    const std::string location = S3Header(response.headers, "location");
    if (bucket.MoveToRegion(ExpectedS3Region(response))) {
      url = bucket.UrlOf(request.name, request.query);
      MutexLock lock(mu_);
      address_ = bucket;
    } else if (response.status / 100 == 3 && !location.empty()) {
      OPENEFS_ASSIGN_OR_RETURN(
          url, ResolveS3Redirect({url.origin, bucket.UrlOf(request.name, request.query).target},
                                 location));
    } else {
      return S3Error(response);
    }
  }
  return absl::UnavailableError("too many redirects");
}

absl::StatusOr<HttpResponse> S3Client::SignAndSend(S3Request& request, const S3Url& url,
                                                   const std::string& region, Link::Turn& turn) {
  const absl::StatusOr<Credentials> credentials = CurrentCredentials();
  if (!credentials.ok()) return absl::UnavailableError(credentials.status().message());
  HttpRequest http;
  http.method = request.method;
  http.target = url.target;
  http.headers = request.headers;
  http.headers.emplace_back("host", url.host());
  http.body.swap(request.body);  // borrowed, to avoid copying a pack
  Sign(*credentials, region, "s3", SystemClock::Get()->WallMs() / 1'000, &http);
  if (http.method == "PUT" && http.body.empty()) http.headers.emplace_back("content-length", "0");
  std::unique_ptr<HttpClient> connection = TakeConnection();
  absl::StatusOr<HttpResponse> response = connection->Send(
      url.origin, http,
      [&turn](uint64_t sent, uint64_t received) { turn.NoteMoved(sent + received); });
  request.body.swap(http.body);
  if (!response.ok() || IsThrottling(*response)) turn.NoteCongestion();
  if (connection->has_timed_out()) turn.NoteTimeout();
  const bool has_expired = response.ok() && response->status / 100 == 4 &&
                           IsExpiredToken(XmlFields(response->body).First("/Error/Code"));
  MutexLock lock(mu_);
  if (has_expired) machine_role_.Discard(*credentials);
  if (response.ok()) idle_connections_.push_back(std::move(connection));
  return response;
}

absl::StatusOr<Credentials> S3Client::CurrentCredentials() {
  if (options_.credentials.has_value()) return *options_.credentials;
  MutexLock lock(mu_);
  return machine_role_.Get();
}

std::unique_ptr<HttpClient> S3Client::TakeConnection() {
  MutexLock lock(mu_);
  if (idle_connections_.empty()) {
    return std::make_unique<HttpClient>(
        "", signal_,
        HttpClientOptions{.timeout_ms = options_.patience.request_ms,
                          .stall_timeout_s = options_.patience.stall_s,
                          .max_response_bytes = kMaxObjectBytes,
                          .ca_pem = options_.ca_pem});
  }
  std::unique_ptr<HttpClient> connection = std::move(idle_connections_.back());
  idle_connections_.pop_back();
  return connection;
}

}  // namespace openefs::control
