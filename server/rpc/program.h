// What an RPC server serves.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include <functional>
#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "common/buffer.h"
#include "proto/common.pb.h"
#include "server/rpc/message.h"

namespace openefs::rpc {

// Stands for our address where a connection came to the tunnel port, at which addresses mean
// nothing.
inline constexpr char kTunnelAddress[] = "tunnel";

// A call of ours to an RPC client, on the connection that it has made.
struct Callback {
  uint32_t program = 0;
  uint32_t version = 0;
  uint32_t procedure = 0;
  uint32_t flavor = kAuthNone;  // of the credentials
  std::string credentials;
  std::string arguments;
};

// The way back to a client (RFC 8881 2.10.3.1). Any thread.
class CallbackPath {
 public:
  // What the client has returned. UNAVAILABLE: the connection is gone, or has too many such calls
  // under way. DEADLINE_EXCEEDED: the client is silent. FAILED_PRECONDITION: it refuses the call.
  using Done = absl::AnyInvocable<void(absl::StatusOr<Buffer>)>;

  virtual ~CallbackPath() = default;
  // Calls `done` once, on the connection's thread.
  virtual void CallBack(Callback call, Done done) = 0;
};

// What a program keeps of a connection, until the last of its requests has ended. On the
// connection's thread.
class ConnectionState {
 public:
  virtual ~ConnectionState() = default;
  // Asked every second; a connection that may not go on is closed.
  virtual bool MayGoOn() { return true; }
  // Whether its client may use the program now. PERMISSION_DENIED says why not.
  virtual absl::Status Admission() { return absl::OkStatus(); }

  // Set before Program::Identify: its TLS began with a probe (RFC 9289), so the RPC client itself
  // is the peer, not a tunnel.
  bool upgraded = false;
  // Set before Program::Identify: the client's port, or the one that its balancer names.
  uint16_t peer_port = 0;
  // Set when the peer has introduced itself as a proxy on the RPC client's host.
  bool proxied = false;

  // Set when the connection is being closed: the client may send again elsewhere what was not
  // answered, so that nothing must begin any more.
  bool ending = false;
  // Sets it. May be called more than once.
  virtual void End() { ending = true; }

  // Set by the connection. The program says by it that a request of so many bytes begins or ends to
  // wait for its turn, which may take long: such a request leaves the server's budget to others.
  std::function<void(bool waits, size_t record_bytes)> on_park;
  // Set by the connection. Any thread may call it to run a task on the connection's thread, later.
  std::function<void(std::function<void()> task)> post;
  // False: its requests that wait are not what makes their room scarce, so it is read on.
  virtual bool CrowdsWaiters() const { return true; }

  // Connections with the same number share a part of the server's memory (common/shared_bytes.h).
  virtual uint64_t Tenant() const { return 0; }

  // Connections with the same name belong to one client, and may answer each other's callbacks.
  // Empty: this one answers only its own.
  virtual std::string ClientName() const { return ""; }
};

// Memory for the reply to one request. A program reserves it before it makes a reply of more than
// kSmallReplyBytes, and the connection gives it back. On the connection's thread.
class ReplyRoom {
 public:
  static constexpr size_t kSmallReplyBytes = 20 << 10;  // a READ of 16 KiB is small

  virtual ~ReplyRoom() = default;
  virtual bool TryReserve(size_t bytes) = 0;
  // Waits for room. False: the connection has closed.
  virtual boost::asio::awaitable<bool> Reserve(size_t bytes) = 0;
  // Before a wait for a source that may hang, and is too slow to flood the server. The reply is
  // then counted once it exists.
  virtual void Release() = 0;
};

struct Call {
  uint32_t procedure = 0;
  pb::Credentials credentials;
  Buffer arguments;
  uint64_t connection_id = 0;             // unique in the process, never 0
  ConnectionState* connection = nullptr;  // as Accept made it
  size_t record_bytes = 0;                // of the whole message
  uint32_t xid = 0;
  std::weak_ptr<CallbackPath> client = {};
  ReplyRoom* reply_room = nullptr;  // valid until Program::Run ends
};

struct Results {
  AcceptStatus status = AcceptStatus::kSuccess;
  std::shared_ptr<const BufferList> body = nullptr;  // after kSuccess; null: empty
  // Nobody can say how the request ended. The connection is closed without an answer, so that the
  // client sends it again as it is, instead of anew.
  bool undecided = false;
};

// One version of one program. Any thread.
class Program {
 public:
  virtual ~Program() = default;
  virtual uint32_t number() const = 0;
  virtual uint32_t version() const = 0;

  // A connection has come to this address of ours, such as "10.0.1.31", from the one of `peer`.
  // Null: it is closed at once. A connection that upgrades to TLS has run no request, and is
  // accepted and identified a second time.
  virtual std::unique_ptr<ConnectionState> Accept(const std::string& /*address*/,
                                                  const std::string& /*peer*/) {
    return std::make_unique<ConnectionState>();
  }

  // How a connection begins: nothing, if in clear text; otherwise by TLS, with the certificate
  // (DER) that the client has shown and has the key of, empty if it has shown none. Its requests
  // are read afterwards. False: the connection is closed.
  virtual boost::asio::awaitable<bool> Identify(ConnectionState* /*connection*/,
                                                std::optional<std::string> /*certificate*/) {
    co_return true;
  }

  // What a balancer hears that asks by the NULL procedure: false is no answer.
  virtual bool IsReady() const { return true; }

  // Another program that clients of this one call on the same connections. Null: there is none of
  // that number.
  virtual Program* Beside(uint32_t /*number*/) { return nullptr; }

  // Runs to its end even if the connection breaks in between; its results are then dropped.
  virtual boost::asio::awaitable<Results> Run(Call call) = 0;
};

}  // namespace openefs::rpc
