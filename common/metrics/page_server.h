// Serves a few pages of text over HTTP, to scrapers and probes. Debian builds the HTTP server of
// prometheus-cpp without IPv6.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "common/metrics/metrics_server.h"

namespace openefs::metrics {

struct Page {
  unsigned status = 200;
  std::string text;
};
// `path` has no query. It is called on two threads.
using PageSource = std::function<Page(const std::string& path)>;

// `address` and the error are those of StartMetricsServer.
absl::StatusOr<std::unique_ptr<MetricsServer>> StartPageServer(const std::string& address,
                                                               PageSource source);

}  // namespace openefs::metrics
