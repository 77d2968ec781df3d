#include "host/setup/addresses.h"

#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <climits>
#include <map>
#include <memory>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/host_port.h"
#include "common/interface_list.h"
#include "common/ip_range.h"

namespace openefs {
namespace {

std::string ToText(const sockaddr* address, socklen_t length) {
  char host[NI_MAXHOST];
  const bool told =
      ::getnameinfo(address, length, host, sizeof host, nullptr, 0, NI_NUMERICHOST) == 0;
  return told ? host : "";
}

std::vector<InterfaceAddress> OwnAddresses() {
  return ListInterfaceAddresses().value_or(std::vector<InterfaceAddress>());
}

// Nothing is sent: the kernel only says which way packets would go.
std::string SourceTowards(const addrinfo& peer) {
  const int fd = ::socket(peer.ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return "";
  sockaddr_storage own;
  socklen_t length = sizeof own;
  const bool found = ::connect(fd, peer.ai_addr, peer.ai_addrlen) == 0 &&
                     ::getsockname(fd, reinterpret_cast<sockaddr*>(&own), &length) == 0;
  ::close(fd);
  return found ? ToText(reinterpret_cast<const sockaddr*>(&own), length) : "";
}

absl::StatusOr<std::string> FindOnlyAddress() {
  const std::vector<std::string> found = OutsideAddresses();
  if (found.size() == 1) return found.front();
  return absl::FailedPreconditionError(absl::StrCat(
      found.empty() ? "this host has no address that others could reach"
                    : absl::StrCat("this host has several addresses, ", absl::StrJoin(found, ", ")),
      ": choose one with --address"));
}

}  // namespace

std::string HostPort(const std::string& host, int port) {
  return JoinHostPort(host, absl::StrCat(port));
}

std::string MetricsAddress(Role role, const std::string& host, int nth) {
  constexpr int kStride = 10;  // between the data nodes of a host
  return HostPort(host, kFirstMetricsPort + static_cast<int>(role) + kStride * nth);
}

bool HasLocalAddress(const std::string& address) {
  const addrinfo hints = {.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_DGRAM};
  addrinfo* found = nullptr;
  if (::getaddrinfo(address.c_str(), nullptr, &hints, &found) != 0) return false;
  const int fd = ::socket(found->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  const bool is_bound = fd >= 0 && ::bind(fd, found->ai_addr, found->ai_addrlen) == 0;
  if (fd >= 0) ::close(fd);
  ::freeaddrinfo(found);
  return is_bound;
}

std::vector<std::string> OutsideAddresses() {
  std::map<IpFamily, std::vector<std::string>> found;
  for (const InterfaceAddress& each : OwnAddresses()) {
    if (each.is_up && !each.is_loopback) found[FamilyOf(each.address)].push_back(each.address);
  }
  return found.empty() ? std::vector<std::string>() : found.begin()->second;
}

absl::StatusOr<std::string> FindOwnAddress(const std::string& peer) {
  if (peer.empty()) return FindOnlyAddress();
  const std::string host = HostIn(peer);
  addrinfo* found = nullptr;
  addrinfo hints = {};
  hints.ai_socktype = SOCK_DGRAM;
  if (::getaddrinfo(host.c_str(), PortIn(peer).c_str(), &hints, &found) != 0) {
    return absl::UnavailableError(absl::StrCat(host, ": cannot resolve this host name"));
  }
  std::string own;
  for (const int family : {AF_INET, AF_INET6}) {
    for (const addrinfo* each = found; each != nullptr && own.empty(); each = each->ai_next) {
      if (each->ai_family == family) own = SourceTowards(*each);
    }
  }
  ::freeaddrinfo(found);
  if (!own.empty()) return own;
  return absl::UnavailableError(absl::StrCat(peer, ": no route from this host"));
}

std::vector<std::string> NamesOfServer(const std::string& address, std::vector<std::string> names) {
  names.emplace_back("localhost");
  char own[HOST_NAME_MAX + 1] = {};
  const auto fits_dns = [](char c) { return absl::ascii_isalnum(c) || c == '-' || c == '.'; };
  if (::gethostname(own, HOST_NAME_MAX) == 0 && absl::ascii_isalpha(own[0]) &&
      std::ranges::all_of(std::string_view(own), fits_dns)) {
    names.emplace_back(own);
  }
  if (address != "0.0.0.0" && address != "::") names.push_back(address);
  for (const InterfaceAddress& each : OwnAddresses()) {
    const bool is_ipv4 = FamilyOf(each.address) == IpFamily::kIpv4;
    if (address == "::" || (address == "0.0.0.0" && is_ipv4)) names.push_back(each.address);
  }
  return names;
}

std::string FindInterface(const std::string& address) {
  for (const InterfaceAddress& each : OwnAddresses()) {
    if (each.address == address && !each.is_loopback) return each.interface;
  }
  return "";
}

}  // namespace openefs
