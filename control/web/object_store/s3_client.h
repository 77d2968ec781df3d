// Signed requests to one S3 bucket, with checksums, redirects and retries. Those that carry data
// wait for room on the link (control/web/http/link.h), which all clients of a server share.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/mutex.h"
#include "common/stop_signal.h"
#include "control/web/http/http_client.h"
#include "control/web/http/instance_credentials.h"
#include "control/web/http/link.h"
#include "control/web/http/signature.h"
#include "control/web/http/uri.h"
#include "control/web/object_store/object_store.h"
#include "control/web/object_store/s3_address.h"

namespace openefs::control {

// Enough for a petabyte of packs, and ends the listing of a server that never does.
inline constexpr int kMaxS3ListPages = 100'000;

struct S3Patience {
  int64_t retry_ms = INT32_MAX;  // a request that has failed later than this is not repeated
  int64_t stall_s = 60;          // without any bytes in either direction
  // Lets a pack pass a link of 1 Mbit/s. A dead connection stalls much earlier.
  int64_t request_ms = int64_t{15} * 60'000;
  // NFS clients wait for the requests. These then have windows of their own, so that they never
  // queue behind a job's, and give up soon if those are full.
  bool is_for_clients = false;
};

struct S3Options {
  std::string url;       // s3://BUCKET[/PREFIX]
  std::string endpoint;  // http[s]://HOST[:PORT]
  std::string region;
  std::optional<Credentials> credentials;  // none: the role of this machine or container
  std::string ca_pem = {};
  int64_t first_backoff_ms = 200;  // doubles with each retry
  std::string addressing = {};     // see ParseS3Address
  std::string storage_class = {};  // of new objects; empty: the bucket's default
  S3Patience patience = {};
};

struct S3Request {
  std::string method;
  std::string name = {};   // of an object below the prefix; empty: the bucket
  std::string query = {};  // encoded
  Pairs headers = {};
  std::string body = {};
  size_t expected_bytes = 0;  // of the response's body; 0: few, or unknown
};

// Calls block; any thread. Errors are those of ObjectStore.
class S3Client {
 public:
  // INVALID_ARGUMENT names a malformed option. Sends no request.
  static absl::StatusOr<std::unique_ptr<S3Client>> Make(S3Options options,
                                                        std::shared_ptr<StopSignal> signal);

  // The request must be safe to repeat. ALREADY_EXISTS: its condition does not hold. UNIMPLEMENTED:
  // the server lacks a feature that it uses.
  absl::StatusOr<HttpResponse> Send(S3Request request);

  // As ObjectStore::Get.
  absl::StatusOr<std::string> GetRange(const std::string& name, const std::string& query,
                                       uint64_t offset, size_t length);

  // As ObjectStore::WindowBytes.
  uint64_t WindowBytes(ObjectStore::Direction direction) const;

  S3Address address() const;
  absl::Status MalformedListing() const;

 private:
  S3Client(S3Options options, S3Address address, std::shared_ptr<StopSignal> signal);

  absl::StatusOr<HttpResponse> SendFollowingRedirects(S3Request& request, Link::Turn& turn);
  absl::StatusOr<HttpResponse> SignAndSend(S3Request& request, const S3Url& url,
                                           const std::string& region, Link::Turn& turn);
  absl::StatusOr<Credentials> CurrentCredentials();
  std::unique_ptr<HttpClient> TakeConnection();

  const S3Options options_;
  const std::shared_ptr<StopSignal> signal_;
  const std::shared_ptr<Link> uploads_;
  const std::shared_ptr<Link> downloads_;

  mutable Mutex mu_;
  S3Address address_ ABSL_GUARDED_BY(mu_);  // follows the server to the bucket's region
  InstanceCredentials machine_role_ ABSL_GUARDED_BY(mu_);
  std::vector<std::unique_ptr<HttpClient>> idle_connections_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::control
