// The parts of "10.0.1.7:7001", "[fd00::7]:7001" or "metadata-a:7001".
#pragma once

#include <string>

namespace openefs {

// Without the brackets of IPv6.
std::string HostIn(const std::string& host_port);
// Empty: there is none.
std::string PortIn(const std::string& host_port);

// With brackets around an IPv6 address.
std::string JoinHostPort(const std::string& host, const std::string& port);

// Whether it is an address of IPv4 or IPv6, without brackets, and no name.
bool IsNumericAddress(const std::string& host);

}  // namespace openefs
