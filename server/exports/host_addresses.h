// Addresses that a host has for as long as somebody says so again and again.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace openefs::nfs4 {

// Addresses of either family, as text. One thread.
class HostAddresses {
 public:
  // Without Renew the host loses an address after so long, and at most kSlackMs later: the kernel
  // counts in whole seconds. It survives an election of the metadata's leader (2 s).
  static constexpr int kLifetimeSeconds = 4;
  static constexpr int kSlackMs = 1'250;

  virtual ~HostAddresses() = default;

  // Whether clients can reach this host there: a link that is down keeps its addresses.
  virtual bool IsReachable() = 0;

  // Gives them to the host and tells its network. The answer has those that it got by that, or
  // had by an earlier process; others were put there by somebody else, or cannot be had.
  virtual std::vector<std::string> Take(const std::vector<std::string>& addresses) = 0;
  // Begins the lifetime of those anew that Take has given.
  virtual void Renew(const std::vector<std::string>& addresses) = 0;
  // Tells the network again where they are: somebody else may have said otherwise in between.
  virtual void Announce(const std::vector<std::string>& addresses) = 0;
  virtual void Drop(const std::vector<std::string>& addresses) = 0;

  // Asks the network who has them, and claims none.
  virtual void Probe(const std::vector<std::string>&) {}
  // The addresses that other machines have claimed since the last call.
  virtual std::vector<std::string> HeardAddresses() { return {}; }
};

// On a network interface, such as "eth0". An error says what is missing: the interface, or the
// capabilities CAP_NET_ADMIN and CAP_NET_RAW.
absl::StatusOr<std::unique_ptr<HostAddresses>> MakeInterfaceAddresses(const std::string& interface);

}  // namespace openefs::nfs4
