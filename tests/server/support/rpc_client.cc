#include "tests/server/support/rpc_client.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/check.h"

namespace openefs::testing {
namespace {

constexpr int kPatienceSeconds = 10;

}  // namespace

std::string BytesOf(xdr::Writer& writer) {
  std::string bytes;
  for (const Buffer& piece : writer.Finish()) bytes += piece.view();
  return bytes;
}

RpcClient::RpcClient(uint16_t port, const std::string& address) {
  socket_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  OPENEFS_CHECK(socket_ >= 0);
  sockaddr_in to = {};
  to.sin_family = AF_INET;
  to.sin_port = htons(port);
  OPENEFS_CHECK(::inet_pton(AF_INET, address.c_str(), &to.sin_addr) == 1);
  OPENEFS_CHECK(::connect(socket_, reinterpret_cast<sockaddr*>(&to), sizeof to) == 0);
  const int one = 1;
  ::setsockopt(socket_, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
  const timeval patience = {kPatienceSeconds, 0};
  ::setsockopt(socket_, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
}

RpcClient::~RpcClient() {
  SSL_free(tls_);
  ::close(socket_);
}

bool RpcClient::ChangeKeys(int times) {
  for (int i = 0; i < times; ++i) {
    if (SSL_key_update(tls_, SSL_KEY_UPDATE_NOT_REQUESTED) != 1) return false;
    if (SSL_do_handshake(tls_) != 1) return false;
  }
  return true;
}

bool RpcClient::StartTls(ssl_ctx_st* context, const std::string& host) {
  tls_ = SSL_new(context);
  OPENEFS_CHECK(tls_ != nullptr && SSL_set_fd(tls_, socket_) == 1);
  if (!host.empty()) {
    SSL_set_tlsext_host_name(tls_, host.c_str());
    SSL_set1_host(tls_, host.c_str());
  }
  return SSL_connect(tls_) == 1;
}

std::string RpcClient::ProbeBytes(uint32_t program, uint32_t version) {
  xdr::Writer call;
  for (const uint32_t word : {0x80000028u, ++xid_, 0u, 2u, program, version, 0u, 7u, 0u, 0u, 0u}) {
    call.U32(word);
  }
  return BytesOf(call);
}

std::string RpcClient::Probe(uint32_t program, uint32_t version) {
  if (!SendBytes(ProbeBytes(program, version))) return "closed";
  const std::optional<std::string> record = ReceiveRecord();
  if (!record.has_value()) return "closed";
  xdr::Reader reply(Buffer::Copy(*record));
  if (reply.U32() != xid_ || reply.U32() != 1) return "other";
  const bool is_denied = reply.U32() == 1;
  if (is_denied) return reply.U32() == 1 ? "denied " + std::to_string(reply.U32()) : "other";
  const bool starts = reply.U32() == 0 && reply.Opaque(400) == "STARTTLS" && reply.U32() == 0;
  return starts && reply.ok() && reply.remaining() == 0 ? "STARTTLS" : "other";
}

ssize_t RpcClient::Send(std::string_view bytes) {
  if (tls_ == nullptr) return ::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
  return SSL_write(tls_, bytes.data(), static_cast<int>(bytes.size()));
}

ssize_t RpcClient::Receive(char* to, size_t bytes) {
  if (tls_ == nullptr) return ::recv(socket_, to, bytes, 0);
  return SSL_read(tls_, to, static_cast<int>(bytes));
}

bool RpcClient::SendBytes(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t sent = Send(bytes);
    if (sent <= 0) return false;
    bytes.remove_prefix(static_cast<size_t>(sent));
  }
  return true;
}

bool RpcClient::SendRecord(std::string_view record) {
  const uint32_t mark = htonl(0x80000000u | static_cast<uint32_t>(record.size()));
  std::string bytes(reinterpret_cast<const char*>(&mark), sizeof mark);
  bytes += record;
  return SendBytes(bytes);
}

bool RpcClient::ReceiveExactly(char* to, size_t bytes) {
  while (bytes > 0) {
    const ssize_t got = Receive(to, bytes);
    if (got <= 0) return false;
    to += got;
    bytes -= static_cast<size_t>(got);
  }
  return true;
}

std::optional<std::string> RpcClient::ReceiveRecord() {
  std::string record;
  for (bool last = false; !last;) {
    uint32_t mark = 0;
    if (!ReceiveExactly(reinterpret_cast<char*>(&mark), sizeof mark)) return std::nullopt;
    mark = ntohl(mark);
    last = (mark & 0x80000000u) != 0;
    const size_t before = record.size();
    record.resize(before + (mark & 0x7fffffffu));
    if (!ReceiveExactly(record.data() + before, record.size() - before)) return std::nullopt;
  }
  return record;
}

bool RpcClient::PeerCloses() {
  char dropped[4096];
  for (;;) {
    const ssize_t got = ::recv(socket_, dropped, sizeof dropped, 0);
    if (got == 0) return true;
    if (got < 0) return errno == ECONNRESET;
  }
}

void RpcClient::Hold(bool back) {
  const int value = back;
  ::setsockopt(socket_, IPPROTO_TCP, TCP_CORK, &value, sizeof value);
}

int RpcClient::UnacknowledgedBytes() const {
  int bytes = 0;
  OPENEFS_CHECK(::ioctl(socket_, TIOCOUTQ, &bytes) == 0);
  return bytes;
}

void RpcClient::CloseSending() {
  if (tls_ != nullptr) SSL_shutdown(tls_);
  ::shutdown(socket_, SHUT_WR);
}

std::string RpcClient::Call(uint32_t program, uint32_t version, uint32_t procedure,
                            std::string_view arguments) {
  xdr::Writer credentials;
  credentials.U32(0);  // stamp
  credentials.Opaque("test");
  credentials.U32(uid);
  credentials.U32(gid);
  credentials.U32(0);  // no more groups
  xdr::Writer call;
  call.U32(++xid_);
  call.U32(0);  // CALL
  call.U32(2);
  call.U32(program);
  call.U32(version);
  call.U32(procedure);
  call.U32(1);  // AUTH_SYS
  call.Opaque(BytesOf(credentials));
  call.U32(0);
  call.U32(0);
  return BytesOf(call) + std::string(arguments);
}

}  // namespace openefs::testing
