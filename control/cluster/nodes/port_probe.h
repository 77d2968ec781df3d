// Finds out why a node does not answer. The kernel accepts or refuses a connection however busy
// the process is, and a TLS server shows its certificate to anybody.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace openefs::control {

// Ordered by how much is known to run. It is unauthenticated, so it only selects advice.
enum class PortState { kUnreachable, kClosed, kOpen, kExpiredCertificate };
using PortStates = std::map<std::string, PortState>;  // by host:port

// Whether host:port takes a TCP connection, at any address of the host.
bool AcceptsConnections(const std::string& address);

// The few dozen that ProbePorts takes. Every host gets a probe before any gets a second one,
// because a host without one counts as unreachable.
std::vector<std::string> ChoosePortsToProbe(const std::vector<std::string>& addresses);

// Probes those at once, for about three seconds at most.
PortStates ProbePorts(std::vector<std::string> addresses, int64_t now_s);

}  // namespace openefs::control
