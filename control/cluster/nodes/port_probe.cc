#include "control/cluster/nodes/port_probe.h"

#include <netdb.h>
#include <openssl/ssl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <future>
#include <memory>

#include "absl/cleanup/cleanup.h"
#include "absl/functional/function_ref.h"
#include "common/crypto/openssl.h"
#include "common/host_port.h"
#include "common/name_cache.h"

namespace openefs::control {
namespace {

constexpr size_t kMaxProbedPorts = 64;  // each has a thread
constexpr timeval kPortProbeTimeout = {.tv_sec = 1, .tv_usec = 0};
constexpr int64_t kPortLookUpMs = 1'000;

bool ShowsExpiredCertificate(int socket, time_t now_s) {
  const std::unique_ptr<SSL_CTX, tls::Free<SSL_CTX_free>> context(SSL_CTX_new(TLS_client_method()));
  if (context == nullptr) return false;
  tls::CertificatePtr shown;
  // Ends the handshake before the server would log a caller without a certificate.
  const auto keep_and_refuse = [](X509_STORE_CTX* chain, void* kept) {
    static_cast<tls::CertificatePtr*>(kept)->reset(X509_dup(X509_STORE_CTX_get0_cert(chain)));
    return 0;
  };
  SSL_CTX_set_cert_verify_callback(context.get(), keep_and_refuse, &shown);
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
  const std::unique_ptr<SSL, tls::Free<SSL_free>> session(SSL_new(context.get()));
  if (session != nullptr && SSL_set_fd(session.get(), socket) == 1) SSL_connect(session.get());
  return shown != nullptr && X509_cmp_time(X509_get0_notAfter(shown.get()), &now_s) < 0;
}

using OpenPortCheck = absl::FunctionRef<PortState(int socket)>;

PortState ConnectToPort(const std::string& host, const std::string& port, OpenPortCheck check) {
  const addrinfo hints = {.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_STREAM};
  addrinfo* peer = nullptr;
  if (::getaddrinfo(host.c_str(), port.c_str(), &hints, &peer) != 0) return PortState::kUnreachable;
  const absl::Cleanup free_peer = [peer] { ::freeaddrinfo(peer); };
  const int socket = ::socket(peer->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (socket < 0) return PortState::kUnreachable;
  const absl::Cleanup close_socket = [socket] { ::close(socket); };
  for (const int option : {SO_SNDTIMEO, SO_RCVTIMEO})  // the first also limits connect
    ::setsockopt(socket, SOL_SOCKET, option, &kPortProbeTimeout, sizeof kPortProbeTimeout);
  if (::connect(socket, peer->ai_addr, peer->ai_addrlen) != 0)
    return errno == ECONNREFUSED ? PortState::kClosed : PortState::kUnreachable;
  return check(socket);
}

PortState TryEachAddress(const std::string& address, OpenPortCheck check) {
  PortState state = PortState::kUnreachable;
  const std::optional<ResolvedAddresses> hosts = FindAddresses(HostIn(address), kPortLookUpMs);
  if (!hosts.has_value() || !hosts->ok()) return state;
  for (const std::string& host : **hosts) {
    if (state < PortState::kOpen)
      state = std::max(state, ConnectToPort(host, PortIn(address), check));
  }
  return state;
}

PortState ProbePort(const std::string& address, int64_t now_s) {
  sigset_t all;
  sigfillset(&all);
  pthread_sigmask(SIG_BLOCK, &all, nullptr);  // OpenSSL's writes can raise SIGPIPE
  return TryEachAddress(address, [now_s](int socket) {
    return ShowsExpiredCertificate(socket, now_s) ? PortState::kExpiredCertificate
                                                  : PortState::kOpen;
  });
}

}  // namespace

bool AcceptsConnections(const std::string& address) {
  return TryEachAddress(address, [](int) { return PortState::kOpen; }) == PortState::kOpen;
}

std::vector<std::string> ChoosePortsToProbe(const std::vector<std::string>& addresses) {
  std::map<std::string, size_t> ports_of_host;
  std::multimap<size_t, std::string> by_rank;
  for (const std::string& address : addresses)
    by_rank.emplace(ports_of_host[HostIn(address)]++, address);
  std::vector<std::string> chosen;
  for (const auto& [rank, address] : by_rank) {
    if (chosen.size() < kMaxProbedPorts) chosen.push_back(address);
  }
  return chosen;
}

PortStates ProbePorts(std::vector<std::string> addresses, int64_t now_s) {
  addresses = ChoosePortsToProbe(addresses);
  std::map<std::string, std::future<PortState>> probes;
  for (const std::string& address : addresses)
    probes[address] = std::async(std::launch::async, ProbePort, address, now_s);
  PortStates states;
  for (auto& [address, probe] : probes) states[address] = probe.get();
  return states;
}

}  // namespace openefs::control
