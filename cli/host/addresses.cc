#include "cli/host/addresses.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <climits>
#include <functional>
#include <memory>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/host_port.h"

namespace openefs::cli {
namespace {

std::string ToText(const sockaddr* address, socklen_t length) {
  char host[NI_MAXHOST];
  const bool told =
      ::getnameinfo(address, length, host, sizeof host, nullptr, 0, NI_NUMERICHOST) == 0;
  return told ? host : "";
}

void ForEachAddress(
    const std::function<void(const ifaddrs& entry, const std::string& address)>& visit) {
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0) return;
  const std::unique_ptr<ifaddrs, decltype(&::freeifaddrs)> owner(all, &::freeifaddrs);
  for (const ifaddrs* entry = all; entry != nullptr; entry = entry->ifa_next) {
    if (entry->ifa_addr == nullptr) continue;
    const int family = entry->ifa_addr->sa_family;
    if (family != AF_INET && family != AF_INET6) continue;
    const socklen_t length = family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
    visit(*entry, ToText(entry->ifa_addr, length));
  }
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
  std::vector<std::string> found;
  ForEachAddress([&](const ifaddrs& entry, const std::string& address) {
    const bool outside = (entry.ifa_flags & IFF_LOOPBACK) == 0 && (entry.ifa_flags & IFF_UP) != 0;
    if (outside && entry.ifa_addr->sa_family == AF_INET) found.push_back(address);
  });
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

absl::StatusOr<std::string> FindOwnAddress(const std::string& peer) {
  if (peer.empty()) return FindOnlyAddress();
  const std::string host = HostIn(peer);
  addrinfo* found = nullptr;
  addrinfo hints = {};
  hints.ai_socktype = SOCK_DGRAM;
  if (::getaddrinfo(host.c_str(), PortIn(peer).c_str(), &hints, &found) != 0) {
    return absl::UnavailableError(absl::StrCat(host, ": cannot resolve this host name"));
  }
  const addrinfo* chosen = found;
  for (const addrinfo* each = found; each != nullptr; each = each->ai_next) {
    if (chosen->ai_family != AF_INET && each->ai_family == AF_INET) chosen = each;
  }
  const std::string own = SourceTowards(*chosen);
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
  if (address != "0.0.0.0") names.push_back(address);
  ForEachAddress([&](const ifaddrs& entry, const std::string& found) {
    if (address == "0.0.0.0" && entry.ifa_addr->sa_family == AF_INET) names.push_back(found);
  });
  return names;
}

std::string FindInterface(const std::string& address) {
  std::string name;
  ForEachAddress([&](const ifaddrs& entry, const std::string& found) {
    if (found == address && (entry.ifa_flags & IFF_LOOPBACK) == 0) name = entry.ifa_name;
  });
  return name;
}

}  // namespace openefs::cli
