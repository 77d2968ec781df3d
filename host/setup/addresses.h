// Where the roles of a host are reached.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "common/config/role_config.h"

namespace openefs {

// The ports that are taken where the operator names none. Further data nodes of a host have those
// behind the first one's.
inline constexpr int kMetadataPort = 7001;
inline constexpr int kDataNodePort = 7002;
inline constexpr int kApiPort = 2999;
inline constexpr int kFirstMetricsPort = 9101;  // and one more for each role, in the order of Role

// "10.0.1.11" and a port, "[fd00::11]:7001" where the host is an IPv6 address.
std::string HostPort(const std::string& host, int port);

// Where /metrics of a role is served. `nth`: of the host's data nodes, from 0.
std::string MetricsAddress(Role role, const std::string& host, int nth = 0);

// Whether a server could listen on this numeric address.
bool HasLocalAddress(const std::string& address);

// The addresses at which others could reach this host: those of IPv4, or if it has none, of IPv6.
std::vector<std::string> OutsideAddresses();

// The address of this host from which packets go to `peer` (host:port); with "": the only address
// that others can reach. FAILED_PRECONDITION: there are several, which the line names, or none.
absl::StatusOr<std::string> FindOwnAddress(const std::string& peer);

// By which clients may call a server that listens on `address`, which may be a wildcard: addresses,
// "localhost" and the host's name, after the given `names`.
std::vector<std::string> NamesOfServer(const std::string& address, std::vector<std::string> names);

// The network interface that has the address; "": none has, or only the loopback interface.
std::string FindInterface(const std::string& address);

}  // namespace openefs
