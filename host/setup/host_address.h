// The name or address that a host advertises, and the address to which its roles bind.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "host/connection/remarks.h"
#include "host/setup/host_options.h"
#include "host/setup/host_roles.h"

namespace openefs {

// A numeric address as the kernel prints it, since addresses are compared as text. A name stays.
std::string CanonicalAddress(const std::string& text);

// What `cluster init` or `join` advertises: --address, what the host's `roles` advertise, --bind,
// or the address that leads to `peer` (host:port). Without a peer the host founds a cluster, and
// its roles come before --address. Errors as CheckHostAddress and FindOwnAddress.
absl::StatusOr<std::string> ChooseHostAddress(const HostOptions& options,
                                              const std::vector<HostRole>& roles,
                                              const std::string& peer, Remarks& remarks);

// --bind, or what a role that advertises `address` binds. Otherwise a numeric `address` itself, and
// for a name the wildcard, which needs no restart when the name gets another address.
std::string ChooseBindAddress(const HostOptions& options, const std::vector<HostRole>& roles,
                              const std::string& address);

// INVALID_ARGUMENT: one of them is malformed. UNAVAILABLE: the name does not resolve, within --wait
// if that was given. Warns of a name that may not lead other hosts here.
absl::Status CheckHostAddress(const HostOptions& options, const std::string& address,
                              const std::string& bind, Remarks& remarks);

// A mount target may get any address of its subnet, and a wildcard serves no other file system
// there. So a host's address in one of `subnets` is FAILED_PRECONDITION with a wildcard, and
// otherwise a warning.
absl::Status CheckOutsideSubnets(const std::string& address, const std::string& bind,
                                 const std::vector<SubnetConfig>& subnets, Remarks& remarks);

}  // namespace openefs
