// The bytes of a connection that is encrypted: TLS over its socket, which stays what it is. Never
// blocks. OpenSSL hands encryption to the kernel where that can do it.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/buffer.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "common/tls/server_context.h"

struct ssl_st;

namespace openefs::tls {

// The first byte of a client that begins with TLS. No request of HTTP begins with it, and no call
// of an RPC program: it would announce a record of 352 MiB.
inline constexpr char kFirstByte = 0x16;

// On the thread of the socket's executor only.
class Stream {
 public:
  // Both outlive it; the socket is non-blocking.
  Stream(ServerContext& context, boost::asio::ip::tcp::socket& socket);
  // The client's end. It takes over `client`, which ClientContext has made.
  Stream(ssl_st* client, boost::asio::ip::tcp::socket& socket);
  ~Stream();

  // Before Handshake. Demands TLS 1.3, and selects `protocol` if the client uses ALPN; a client
  // that offers only other protocols is refused. `protocol` outlives the stream.
  void Require(const char* protocol);

  // Before everything else. Ends early, with an error, after Finish.
  boost::asio::awaitable<absl::Status> Handshake();

  // What the client has shown and has the key of: DER. Empty if it has shown none.
  std::string PeerCertificate() const;

  // As the socket's: would_block when nothing is there, eof at the end.
  size_t ReadSome(std::span<char> space, boost::system::error_code& error);
  // Whether there are bytes that the socket does not show any more.
  bool HasUnread() const;

  // Writes all pieces, which stay where they are until `done` was called with an error or with how
  // many bytes there were. One Write at a time.
  using Done = absl::AnyInvocable<void(const boost::system::error_code&, size_t)>;
  void Write(std::vector<boost::asio::const_buffer> pieces, Done done);

  // Before the socket is closed: tells the peer, if that can be done at once. Nothing may be called
  // afterwards; a Write that is under way fails.
  void Finish();

 private:
  struct Free {
    void operator()(ssl_st* ssl) const;
  };

  Stream(ServerContext* context, ssl_st* ssl, boost::asio::ip::tcp::socket& socket);

  absl::Status HandshakeError(int error) const;
  void Push(Done done);
  void FillRecord();
  boost::system::error_code ErrorOf(int result);

  ServerContext* const context_;  // null at the client's end
  boost::asio::ip::tcp::socket& socket_;
  const std::unique_ptr<ssl_st, Free> ssl_;
  // Until the first failure or Finish. Then the number of the socket may be another connection's
  // already, so OpenSSL must not touch it.
  bool open_ = true;

  std::vector<boost::asio::const_buffer> pieces_;  // what of them is not in a record yet
  size_t next_ = 0;                                // the first of them that is not empty
  boost::asio::const_buffer record_;               // not taken yet; OpenSSL must get the same again
  std::unique_ptr<char[]> gathered_;               // the record if it was put together
  size_t written_ = 0;
  int key_updates_ = 0;  // that the peer has sent since its last bytes
};

}  // namespace openefs::tls
