// HTTP requests to services outside of the cluster.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "common/stop_signal.h"
#include "control/web/http/http.h"

namespace openefs::control {

struct HttpClientOptions {
  int64_t timeout_ms = 5'000;    // of a whole request, beside the lookup of a name
  int64_t stall_timeout_s = 60;  // without any bytes in either direction
  size_t max_response_bytes = size_t{64} << 10;
  std::string ca_pem = {};  // trusted certificates, instead of a file of them
};

// Keeps its connection for the next request. One thread at a time.
class HttpClient {
 public:
  // `authorities`: PEM file of those whose certificates count; empty: those that the system trusts.
  // Requests end when `signal` says so, within a second.
  HttpClient(std::string authorities, std::shared_ptr<StopSignal> signal,
             HttpClientOptions options = {});
  ~HttpClient();
  HttpClient(const HttpClient&) = delete;
  HttpClient& operator=(const HttpClient&) = delete;

  // Sends `request` as it is to `origin` ("https://host:port"), and gives the answer, whatever its
  // status. Header names are in lower case. UNAVAILABLE: there was none in time, or
  // it was too large; why, in one line. Blocks.
  // `on_progress` hears how many more bytes of the two bodies have moved.
  using OnProgress = std::function<void(uint64_t sent, uint64_t received)>;
  absl::StatusOr<HttpResponse> Send(const std::string& origin, const HttpRequest& request,
                                    const OnProgress& on_progress = nullptr);

  // Whether the last request has failed for lack of time.
  bool has_timed_out() const { return has_timed_out_; }

 private:
  const std::string authorities_;
  const std::shared_ptr<StopSignal> signal_;
  const HttpClientOptions options_;
  void* const curl_;
  bool has_timed_out_ = false;
};

}  // namespace openefs::control
