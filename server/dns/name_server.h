// Serves DNS over UDP and TCP. It has its own thread, so that queries never delay NFS requests.
#pragma once

#include <memory>

#include "absl/status/statusor.h"
#include "server/dns/message.h"
#include "server/dns/options.h"

namespace openefs::dns {

class NameServer {
 public:
  virtual ~NameServer() = default;  // closes all sockets; the resolver is not called afterwards
};

// A wildcard in `options.listen` means the host's current IPv4 addresses, except loopback ones.
// Fails only if `options.required` is set and an address cannot be bound.
absl::StatusOr<std::unique_ptr<NameServer>> StartNameServer(const Options& options,
                                                            Resolver resolve);

}  // namespace openefs::dns
