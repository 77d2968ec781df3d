#include "cli/mount/relay_socket.h"

#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <cerrno>
#include <cstring>
#include <exception>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "common/text.h"
#include "common/worker_pool.h"
#include "host/roles/shutdown.h"

namespace openefs::cli {
namespace {

// At boot, all lines of fstab ask at once.
constexpr int kRequestThreads = 4;
constexpr int kMaxWaitingRequests = 256;
constexpr size_t kMaxTunnelMessageBytes = 16 << 10;
constexpr int kSignalPollMs = 100;
// From the answer until the kernel has begun to mount.
constexpr int64_t kMountGraceMs = 60'000;
constexpr int kRequestPatienceSeconds = 5;
constexpr int kAnswerPatienceSeconds = 120;

absl::StatusOr<sockaddr_un> RelaySocketAddress(const std::string& state_dir) {
  const std::string path = state_dir + "/socket";
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.size() >= sizeof address.sun_path) {
    return absl::InvalidArgumentError("state_dir is too long for a Unix socket: " + state_dir);
  }
  path.copy(address.sun_path, path.size());
  return address;
}

// SOCK_SEQPACKET delivers a message whole or not at all. Empty: none came.
std::string ReceiveMessage(int socket, int patience_seconds) {
  const timeval patience{.tv_sec = patience_seconds, .tv_usec = 0};
  (void)::setsockopt(socket, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
  std::string message(kMaxTunnelMessageBytes, '\0');
  const ssize_t size = ::recv(socket, message.data(), message.size(), 0);
  message.resize(size < 0 ? 0 : static_cast<size_t>(size));
  return message;
}

// A failure shows at the other end, as a message that never comes.
void SendMessage(int socket, const boost::json::object& message) {
  const std::string text = boost::json::serialize(message) + "\n";
  (void)::send(socket, text.data(), text.size(), MSG_NOSIGNAL);
}

absl::StatusOr<relay::Entrance> OpenRequestedTunnel(relay::Relay& relay, const std::string& text) {
  relay::Target target;
  try {
    const boost::json::value request = boost::json::parse(text);
    target = {request.at("file_system").as_string().c_str(),
              request.at("access_point").as_string().c_str()};
  } catch (const std::exception&) {
    return absl::InvalidArgumentError("the relay cannot read the request");
  }
  OPENEFS_RETURN_IF_ERROR(relay.Check(target));
  const std::string name = target.file_system + "/" + target.access_point;
  OPENEFS_ASSIGN_OR_RETURN(const relay::Entrance entrance, relay.Open(name, target));
  OPENEFS_RETURN_IF_ERROR(relay.Release(name, kMountGraceMs));
  return entrance;
}

void AnswerTunnelRequest(relay::Relay& relay, int socket) {
  const auto entrance = OpenRequestedTunnel(relay, ReceiveMessage(socket, kRequestPatienceSeconds));
  if (entrance.ok()) {
    SendMessage(socket, {{"address", entrance->address}, {"port", entrance->port}});
  } else {
    const std::string error =
        ToValidUtf8(std::string(entrance.status().message()), kMaxTunnelMessageBytes / 8);
    SendMessage(socket, {{"code", entrance.status().raw_code()}, {"error", error}});
  }
}

}  // namespace

absl::Status ServeTunnelRequests(relay::Relay& relay, const std::string& state_dir) {
  OPENEFS_ASSIGN_OR_RETURN(const sockaddr_un address, RelaySocketAddress(state_dir));
  const int listener = ::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  const absl::Cleanup closer = [listener] { ::close(listener); };
  (void)::unlink(address.sun_path);  // the last relay's; this one has the lock
  if (::bind(listener, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      ::chmod(address.sun_path, 0600) != 0 || ::listen(listener, kMaxWaitingRequests) != 0) {
    return absl::InternalError(
        absl::StrCat("cannot listen on ", address.sun_path, ": ", std::strerror(errno)));
  }
  WorkerPool workers(kRequestThreads, kMaxWaitingRequests);
  while (!ShutdownSignalled()) {
    pollfd waiting{.fd = listener, .events = POLLIN, .revents = 0};
    if (::poll(&waiting, 1, kSignalPollMs) <= 0) continue;
    const int socket = ::accept4(listener, nullptr, nullptr, SOCK_CLOEXEC);
    if (socket < 0) continue;
    WorkerPool::Job job = [&relay, socket](bool run) {
      if (run) AnswerTunnelRequest(relay, socket);
      ::close(socket);
    };
    if (!workers.Submit(job)) job(false);
  }
  return absl::OkStatus();
}

absl::StatusOr<relay::Entrance> RequestTunnel(const std::string& state_dir,
                                              const relay::Target& target) {
  OPENEFS_ASSIGN_OR_RETURN(const sockaddr_un address, RelaySocketAddress(state_dir));
  const int socket = ::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
  const absl::Cleanup closer = [socket] { ::close(socket); };
  if (::connect(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) {
    const int error = errno;
    return absl::Status(
        error == ENOENT || error == ECONNREFUSED ? absl::StatusCode::kFailedPrecondition
                                                 : absl::StatusCode::kInternal,
        absl::StrCat("cannot reach the relay at ", address.sun_path, ": ", std::strerror(error)));
  }
  SendMessage(socket, {{"file_system", target.file_system}, {"access_point", target.access_point}});
  try {
    const auto answer = boost::json::parse(ReceiveMessage(socket, kAnswerPatienceSeconds));
    if (answer.as_object().contains("error")) {
      return absl::Status(static_cast<absl::StatusCode>(answer.at("code").to_number<int>()),
                          answer.at("error").as_string().c_str());
    }
    return relay::Entrance{answer.at("address").as_string().c_str(),
                           answer.at("port").to_number<uint16_t>()};
  } catch (const std::exception&) {
    return absl::UnavailableError("the relay did not answer");
  }
}

}  // namespace openefs::cli
