#include "common/calls/unproven_connections.h"

#include <netdb.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "common/calls/peer_rights.h"
#include "common/calls/socket_cookie.h"
#include "common/host_port.h"

namespace openefs::calls {
namespace {

// Far more than the roles of a cluster open while one handshake takes place.
constexpr rlim_t kMostUnproven = 1'024;

size_t MostUnproven() {
  rlimit limit{.rlim_cur = RLIM_INFINITY, .rlim_max = RLIM_INFINITY};
  (void)::getrlimit(RLIMIT_NOFILE, &limit);
  return std::clamp<rlim_t>(limit.rlim_cur / 4, 1, kMostUnproven);
}

// The kernel and gRPC differ in how they write an interface, and IPv4 on a socket of IPv6.
std::string PlainHost(const std::string& host) {
  const std::string address = host.substr(0, host.find('%'));
  const bool is_mapped = address.find('.') != std::string::npos;
  return is_mapped ? std::string(absl::StripPrefix(address, "::ffff:")) : address;
}

// False: the peer has gone already.
bool FindPeer(int socket, std::string* host, std::string* port) {
  sockaddr_storage storage{};
  auto* const address = reinterpret_cast<sockaddr*>(&storage);
  socklen_t size = sizeof storage;
  char host_text[NI_MAXHOST];
  char port_text[NI_MAXSERV];
  if (::getpeername(socket, address, &size) != 0 ||
      ::getnameinfo(address, size, host_text, sizeof host_text, port_text, sizeof port_text,
                    NI_NUMERICHOST | NI_NUMERICSERV) != 0) {
    return false;
  }
  *host = PlainHost(host_text);
  *port = port_text;
  return true;
}

}  // namespace

void UnprovenConnections::Add(int socket) {
  Connection connection{.socket = socket, .cookie = CookieOf(socket), .port = {}};
  std::string host;
  if (connection.cookie == 0 || !FindPeer(socket, &host, &connection.port)) return;
  MutexLock lock(mu_);
  connection.number = ++added_;
  by_host_[host].push_back(std::move(connection));
  if (++count_ > MostUnproven()) CutOne();
}

void UnprovenConnections::NoteCall(const std::string& peer, bool is_proven) {
  const std::string address =
      absl::StrReplaceAll(peer.substr(peer.find(':') + 1), {{"%5B", "["}, {"%5D", "]"}});
  const std::string port = PortIn(address);
  MutexLock lock(mu_);
  const auto of_host = by_host_.find(PlainHost(HostIn(address)));
  if (of_host == by_host_.end()) return;
  for (Connection& each : of_host->second) each.has_called |= each.port == port;
  if (is_proven) count_ -= of_host->second.remove_if([&](auto& each) { return each.port == port; });
  if (of_host->second.empty()) by_host_.erase(of_host);
}

bool UnprovenConnections::empty() const {
  MutexLock lock(mu_);
  return count_ == 0;
}

bool UnprovenConnections::HasLeft(const std::string& host, const Connection& connection) {
  if (CookieOf(connection.socket) == connection.cookie) return false;
  if (!connection.has_called) ReportSilentPeer(absl::StrCat(host, " port ", connection.port));
  return true;
}

void UnprovenConnections::Sweep() {
  MutexLock lock(mu_);
  for (auto& of_host : by_host_) {
    count_ -= of_host.second.remove_if([&](auto& each) { return HasLeft(of_host.first, each); });
  }
  std::erase_if(by_host_, [](const auto& of_host) { return of_host.second.empty(); });
}

void UnprovenConnections::CutOne() {
  const auto most = std::ranges::max_element(by_host_, {}, [](const auto& each) {
    return std::pair(each.second.size(), -each.second.front().number);
  });
  const Connection& oldest = most->second.front();
  if (!HasLeft(most->first, oldest)) {
    CutSocket(oldest.socket, oldest.cookie);
    ReportCutPeer(absl::StrCat(most->first, " port ", oldest.port));
  }
  most->second.pop_front();
  --count_;
  if (most->second.empty()) by_host_.erase(most);
}

}  // namespace openefs::calls
