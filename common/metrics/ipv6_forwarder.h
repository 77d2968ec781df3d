// Passes the IPv6 connections of a port to the same port of 127.0.0.1. Debian builds CivetWeb, the
// HTTP server of the metrics, without IPv6, but a kubelet probes a pod at its first address.
#pragma once

#include <cstdint>
#include <memory>

#include "absl/status/statusor.h"

namespace openefs::metrics {

class Ipv6Forwarder {
 public:
  virtual ~Ipv6Forwarder() = default;  // closes all connections
};

// Listens on all IPv6 addresses. Null: the kernel has no IPv6. UNAVAILABLE: the port is taken.
absl::StatusOr<std::unique_ptr<Ipv6Forwarder>> StartIpv6Forwarder(uint16_t port);

}  // namespace openefs::metrics
