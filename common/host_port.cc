#include "common/host_port.h"

#include <arpa/inet.h>

namespace openefs {

std::string HostIn(const std::string& host_port) {
  std::string host = host_port.substr(0, host_port.rfind(':'));
  const bool bracketed = host.starts_with('[') && host.ends_with(']');
  return bracketed ? host.substr(1, host.size() - 2) : host;
}

std::string PortIn(const std::string& host_port) {
  const size_t colon = host_port.rfind(':');
  return colon == std::string::npos ? "" : host_port.substr(colon + 1);
}

std::string JoinHostPort(const std::string& host, const std::string& port) {
  return (host.find(':') == std::string::npos ? host : "[" + host + "]") + ":" + port;
}

bool IsNumericAddress(const std::string& host) {
  in6_addr parsed;  // room for both families
  return ::inet_pton(AF_INET, host.c_str(), &parsed) == 1 ||
         ::inet_pton(AF_INET6, host.c_str(), &parsed) == 1;
}

}  // namespace openefs
