#include "server/relay/socket_owner.h"

#include <libmnl/libmnl.h>
#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>

#include <array>
#include <cerrno>
#include <cstdint>
#include <fstream>
#include <memory>
#include <string>
#include <system_error>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "common/assign_or_return.h"

namespace openefs::relay {
namespace {

using SocketEnd = boost::asio::ip::tcp::endpoint;

constexpr uint64_t kRootCgroupId = 1;
constexpr size_t kDiagBufferBytes = 4'096;  // the reply about one socket has some hundred

struct SocketOwner {
  bool is_connected = false;  // a socket that was closed appears as root's
  uint32_t uid = 0;
  uint64_t cgroup = kRootCgroupId;  // reported since Linux 5.8
};

uint32_t WireAddressOf(const SocketEnd& end) { return htonl(end.address().to_v4().to_uint()); }

int ReadSocketCgroup(const nlattr* attribute, void* owner) {
  if (mnl_attr_get_type(attribute) == INET_DIAG_CGROUP_ID)
    static_cast<SocketOwner*>(owner)->cgroup = mnl_attr_get_u64(attribute);
  return MNL_CB_OK;
}

int ReadSocketOwner(const nlmsghdr* reply, void* owner) {
  const auto& socket = *static_cast<const inet_diag_msg*>(mnl_nlmsg_get_payload(reply));
  *static_cast<SocketOwner*>(owner) = {socket.idiag_state == TCP_ESTABLISHED, socket.idiag_uid};
  return mnl_attr_parse(reply, sizeof socket, ReadSocketCgroup, owner);
}

// UNIMPLEMENTED: the kernel knows no such socket, or lacks sock_diag. Both can be ENOENT.
absl::Status SocketDiagError(int error) {
  const bool is_unknown =
      error == ENOENT || error == EPROTONOSUPPORT || error == EAFNOSUPPORT || error == EACCES;
  return {is_unknown ? absl::StatusCode::kUnimplemented : absl::StatusCode::kInternal,
          "cannot look up the socket: " + std::generic_category().message(error)};
}

// The kernel queues its reply while it takes the request, so this never waits.
absl::StatusOr<SocketOwner> FindSocketOwner(const SocketEnd& local, const SocketEnd& remote) {
  alignas(nlmsghdr) std::array<char, kDiagBufferBytes> buffer{};
  nlmsghdr* header = mnl_nlmsg_put_header(buffer.data());
  header->nlmsg_type = SOCK_DIAG_BY_FAMILY;
  header->nlmsg_flags = NLM_F_REQUEST;
  auto& request =
      *static_cast<inet_diag_req_v2*>(mnl_nlmsg_put_extra_header(header, sizeof(inet_diag_req_v2)));
  request.sdiag_family = AF_INET;
  request.sdiag_protocol = IPPROTO_TCP;
  request.id = {.idiag_sport = htons(local.port()),
                .idiag_dport = htons(remote.port()),
                .idiag_src = {WireAddressOf(local)},
                .idiag_dst = {WireAddressOf(remote)},
                .idiag_if = 0,
                .idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}};

  const std::unique_ptr<mnl_socket, int (*)(mnl_socket*)> netlink(
      mnl_socket_open2(NETLINK_SOCK_DIAG, SOCK_CLOEXEC | SOCK_NONBLOCK), mnl_socket_close);
  if (netlink == nullptr || mnl_socket_sendto(netlink.get(), header, header->nlmsg_len) < 0)
    return SocketDiagError(errno);
  const ssize_t bytes = mnl_socket_recvfrom(netlink.get(), buffer.data(), buffer.size());
  SocketOwner owner;
  if (bytes < 0 || mnl_cb_run(buffer.data(), bytes, 0, 0, ReadSocketOwner, &owner) == MNL_CB_ERROR)
    return SocketDiagError(errno);
  return owner;
}

absl::Status CheckSocketUser(const std::string& uid) {
  if (uid == "0") return absl::OkStatus();
  return absl::PermissionDeniedError("the socket belongs to user " + uid);
}

}  // namespace

absl::Status CheckSocketOwner(const SocketEnd& source, const SocketEnd& entrance) {
  // If the connection is gone, this finds the listener. A client thus cannot force the fallback.
  const absl::StatusOr<SocketOwner> relay = FindSocketOwner(entrance, source);
  if (absl::IsUnimplemented(relay.status())) {
    std::ifstream table("/proc/net/tcp");
    return CheckSocketOwnerInTable(table, source, entrance);
  }
  if (!relay.ok()) return relay.status();
  OPENEFS_ASSIGN_OR_RETURN(const SocketOwner client, FindSocketOwner(source, entrance));
  if (!client.is_connected) return absl::PermissionDeniedError("the socket is closed");
  if (client.cgroup != kRootCgroupId && client.cgroup != relay->cgroup) {
    return absl::PermissionDeniedError(
        absl::StrCat("the socket belongs to a program in cgroup ", client.cgroup));
  }
  return CheckSocketUser(absl::StrCat(client.uid));
}

// A line reads: NUMBER LOCAL REMOTE STATE QUEUES TIMER RETRANSMITS UID ...
absl::Status CheckSocketOwnerInTable(std::istream& table, const SocketEnd& source,
                                     const SocketEnd& entrance) {
  constexpr size_t kUidField = 7;
  const std::string connection =
      absl::StrFormat(": %08X:%04X %08X:%04X %02X ", WireAddressOf(source), source.port(),
                      WireAddressOf(entrance), entrance.port(), int{TCP_ESTABLISHED});
  for (std::string line; std::getline(table, line);) {
    if (line.find(connection) == std::string::npos) continue;
    const std::vector<std::string> fields = absl::StrSplit(line, ' ', absl::SkipEmpty());
    if (fields.size() > kUidField) return CheckSocketUser(fields[kUidField]);
  }
  return absl::PermissionDeniedError("cannot find the connection in /proc/net/tcp");
}

}  // namespace openefs::relay
