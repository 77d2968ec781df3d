// One TCP connection of an RPC client: several requests at once, replies in the order in which they
// are ready, everything bounded.
#pragma once

#include <atomic>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "common/buffer.h"
#include "common/ip_range.h"
#include "common/log_gate.h"
#include "common/shared_bytes.h"
#include "server/rpc/byte_budget.h"
#include "server/rpc/callback_routes.h"
#include "server/rpc/program.h"
#include "server/rpc/record_assembler.h"
#include "server/rpc/tls_upgrades.h"

namespace openefs::tls {
class ServerContext;
class Stream;
}  // namespace openefs::tls

namespace openefs::rpc {

struct ConnectionLimits {
  uint32_t max_record_bytes = kMaxRecordBytes;
  // Requests whose reply is not sent yet; then reading stops. A session has 64 slots, a client may
  // have a few sessions.
  size_t max_requests = 128;
  // Bytes of those requests: 64 slots full of WRITEs of a MiB, and some. With less a client whose
  // WRITEs wait for data nodes is not heard at all, whatever else it asks.
  size_t max_request_bytes = size_t{72} << 20;
  // Replies that wait for a slow reader: 64 slots full of READs of a MiB, and some. Beyond it the
  // connection is closed.
  size_t max_reply_bytes = size_t{96} << 20;
  // A record that does not become complete, a reply that the client does not take, a connection
  // that never sent a record, and one without any request.
  int64_t record_timeout_ms = 60'000;
  int64_t write_timeout_ms = 60'000;
  int64_t first_record_timeout_ms = 60'000;
  int64_t handshake_timeout_ms = 10'000;  // a balancer's header; TLS: some packets and signatures
  int64_t idle_timeout_ms = 20 * 60'000;  // clients send SEQUENCE every lease while mounted
  // The handshake after a TLS probe. If the server ends it, Linux fails the waiting system calls,
  // even on a hard mount. If Linux's own limit of 10 s ends it, the client connects again.
  int64_t upgrade_timeout_ms = 15'000;
  // Such handshakes of all connections, some 40 KiB each. Further probes get no answer.
  int max_upgrades = 4'096;
  // Calls of ours that the client has not answered: one at a time is usual. A client has this long
  // for one; after that it may still answer, but nobody waits any more.
  size_t max_callbacks = 16;
  int64_t callback_timeout_ms = 3'000;
};

// What all connections of a server share.
struct ConnectionEnvironment {
  Program* program = nullptr;
  ConnectionLimits limits;
  const std::function<int64_t()> now_ms;
  ByteBudget* budget = nullptr;
  const std::vector<IpRange> balancers;            // ServerOptions::proxy_protocol_from
  LogGate* balancer_log = nullptr;                 // for what is wrong with what they send
  std::atomic<tls::ServerContext*> tls = nullptr;  // null: clear text only
  const std::unique_ptr<CallbackRoutes> callback_routes = std::make_unique<CallbackRoutes>();
  TlsUpgrades* upgrades = nullptr;  // null: TLS probes are refused
  mutable std::atomic<int> upgrades_under_way = 0;
  Program* tunnel_program = nullptr;  // beside `program`, at the tunnel port
};

enum class PortKind { kOrdinary, kTunnel };

// On the thread of its socket's executor only. Lives until it is closed and the last of its
// requests has ended.
class Connection : public CallbackPath, public std::enable_shared_from_this<Connection> {
 public:
  Connection(boost::asio::ip::tcp::socket socket, const ConnectionEnvironment& environment,
             uint64_t id, PortKind port = PortKind::kOrdinary);
  ~Connection() override;

  // Serves until the peer closes, breaks the rules, or Close or Drain is called; not at all if the
  // program does not want who has made it.
  void Start();

  // Takes no more requests and closes once those under way are answered.
  void Drain();

  // Closes now. Requests under way run on, unanswered.
  void Close();

  void CallBack(Callback call, Done done) override;

  // Such as "10.0.1.31"; empty once it is closed.
  std::string local_address() const;

  // Closes if one of the time limits is over, or the program says so. To be called every second.
  void CheckTimeouts();

 private:
  struct Route {
    std::string address;  // where the client wanted to go
    std::string client;
    uint16_t client_port = 0;
  };
  struct TlsProbe {
    uint32_t xid = 0;
    size_t record_bytes = 0;
  };
  // Of one request. What it has not passed on to its reply goes back when it ends.
  class ReplyReservation final : public ReplyRoom {
   public:
    explicit ReplyReservation(Connection& connection) : connection_(connection) {}
    ~ReplyReservation() override { ReplyReservation::Release(); }
    ReplyReservation(const ReplyReservation&) = delete;
    ReplyReservation& operator=(const ReplyReservation&) = delete;

    bool TryReserve(size_t bytes) override;
    boost::asio::awaitable<bool> Reserve(size_t bytes) override;
    void Release() override;
    // Returns how much of a reply of that size is covered. The caller gives it back.
    size_t PassOn(size_t reply_bytes);

   private:
    Connection& connection_;
    size_t bytes_ = 0;
  };

  // Larger records are reserved. A WRITE of 16 KiB is small.
  static constexpr size_t kSmallRecordBytes = 20 << 10;
  static size_t ReservedFor(size_t record_bytes) {
    return record_bytes > kSmallRecordBytes ? record_bytes : 0;
  }

  boost::asio::awaitable<void> Begin();
  boost::asio::awaitable<absl::Status> ReadProxyHeader();
  void RefuseBalancer(const std::string& balancer, const absl::Status& why);
  boost::asio::awaitable<std::optional<bool>> WantsTls();
  boost::asio::awaitable<void> Handshake();
  boost::asio::awaitable<void> Identify();
  bool MayUpgrade() const;
  boost::asio::awaitable<void> AnswerProbe(TlsProbe probe);
  void DropProbe(const TlsProbe& probe, const char* result);
  boost::asio::awaitable<void> Upgrade();
  boost::asio::awaitable<void> ReadLoop();
  boost::asio::awaitable<void> ReadMore();
  void NoteRecordBegin();
  bool TakeRecord(Buffer record);
  bool StartRequest(Buffer record);
  Program* FindProgram(uint32_t number) const;
  void StartCallback(const Callback& call, Done done);
  bool TakeReply(const Buffer& record);
  void EndCallbacks();
  void DropSlowCallbacks(int64_t now_ms);
  boost::asio::awaitable<void> RunRequest(Program& program, uint32_t xid, Call call);
  void Answer(const std::string& header, const BufferList& body, size_t record_bytes,
              ReplyReservation* room = nullptr);
  static std::string WithRecordMark(const std::string& header, size_t body_bytes);
  size_t TryWrite(const std::string& start, const BufferList& body);
  void EndRequest(size_t record_bytes);
  bool Full() const;
  boost::asio::awaitable<void> WaitForRoom();
  boost::asio::awaitable<void> WaitForBudget();
  void OnPark(bool waits, size_t record_bytes);
  void Charge();
  uint64_t Tenant() const;
  bool IsOverBudget() const;
  boost::asio::awaitable<void> WaitUntilReadable();
  boost::asio::awaitable<void> ReserveRecord();
  void ReleaseIncoming(size_t kept_bytes);
  bool IsInTheWay(int64_t now_ms);
  void CutOff();
  void Write();
  void Written(const boost::system::error_code& error, size_t bytes);
  void CloseIfDrained();

  struct Reply {
    BufferList pieces;
    size_t bytes = 0;
    size_t record_bytes = 0;    // of its request
    bool is_call = false;       // no reply, but a call of ours
    size_t reserved_bytes = 0;  // of `bytes`
  };
  void Send(Reply reply);
  void Forget(const Reply& reply);

  struct PendingCallback {
    Done done;  // null: the client was too slow
    int64_t began_ms = 0;
  };

  const ConnectionEnvironment& environment_;
  const uint64_t id_;
  const PortKind port_;
  Route route_;
  std::unique_ptr<ConnectionState> state_;  // the program's; null until it has accepted
  boost::asio::ip::tcp::socket socket_;
  std::shared_ptr<tls::ServerContext> upgrade_context_;  // of `tls_`, after a probe
  std::unique_ptr<tls::Stream> tls_;                     // null: clear text
  boost::asio::steady_timer room_;                       // cancelled when a request ends
  bool held_up_ = false;                                 // waits for the server's budget
  int64_t charged_bytes_ = 0;                            // to the server's budget
  int64_t parked_bytes_ = 0;  // of them: for requests that wait for their turn
  SharedBytes::Holder records_held_;
  SharedBytes::Holder replies_held_;
  size_t incoming_bytes_ = 0;  // reserved for the record that is being received
  size_t reserved_bytes_ = 0;  // of request_bytes_ and reply_bytes_, and therefore not charged
  RecordAssembler assembler_;

  bool drained_socket_ = false;
  size_t turn_bytes_ = 0;  // read since others of this thread had their turn
  size_t requests_ = 0;    // under way, or answered but not sent
  size_t request_bytes_ = 0;
  std::deque<Reply> replies_;  // not handed to the socket yet
  size_t reply_bytes_ = 0;
  std::deque<Reply> sending_;
  bool writing_ = false;
  absl::flat_hash_map<uint32_t, PendingCallback> callbacks_;  // by xid
  bool draining_ = false;
  bool of_balancer_ = false;  // made by a balancer for itself
  bool closed_ = false;
  bool ran_request_ = false;       // the program has had one
  std::optional<TlsProbe> probe_;  // read, but not answered yet
  bool upgrading_ = false;         // from the answer to a probe until the end of the handshake

  bool seen_record_ = false;
  int64_t handshake_began_ms_ = 0;  // 0: none is under way
  int64_t last_record_ms_ = 0;      // or when the connection began
  int64_t record_began_ms_ = 0;     // 0: none is incomplete
  int64_t received_ms_ = 0;         // when bytes came last
  int64_t write_began_ms_ = 0;
};

}  // namespace openefs::rpc
