#include "server/nfs4/nfs_program.h"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <chrono>
#include <utility>

#include <optional>
#include "metadata/contract/replay_slots.h"
#include "proto/nfs4.h"
#include "server/nfs4/compound.h"
#include "server/traffic/ticket.h"

namespace openefs::nfs4 {
namespace {

// What is exported to a connection. It follows what the source says, and ends when that is nothing
// any more, or another export.
class Mount final : public rpc::ConnectionState {
 public:
  Mount(const ExportSource* exports, MountLog* log, ClientList* clients, DirectMounts* direct,
        traffic::FlowTable* flows, Arrival arrival)
      : exports_(exports),
        log_(log),
        clients_(clients),
        direct_(direct),
        flows_(flows),
        arrival_(std::move(arrival)) {}
  ~Mount() override {
    clients_->Remove(this);
    direct_->Remove(&last_request_ms_);
  }

  // Changed only before its first request.
  Arrival* arrival() { return &arrival_; }

  // Null while the client has never had the right to mount.
  traffic::Connection* traffic() { return traffic_.has_value() ? &*traffic_ : nullptr; }

  // Null unless the peer is a tunnel: stunnel, or efs-proxy with or without TLS. With RFC 9289, all
  // connections of a host are one client.
  uint64_t* tunnel_client() {
    return proxied || (arrival_.secure && !upgraded) ? &tunnel_client_ : nullptr;
  }

  // Whether the request is among the connection's first.
  bool CountRequest() { return ++requests_ <= metadata::kResentRequests; }

  void NoteRequest(int64_t now_ms) { last_request_ms_.store(now_ms, std::memory_order_relaxed); }

  void End() override {
    ConnectionState::End();
    if (traffic_.has_value()) traffic_->End();
  }

  bool CrowdsWaiters() const override { return traffic_->flow().HasParkedMuch(); }

  uint64_t Tenant() const override {
    return traffic_.has_value() ? reinterpret_cast<uintptr_t>(&traffic_->flow()) : 0;
  }

  // A reply may come before the connection's first request.
  std::string ClientName() const override {
    const auto exported = exported_ != nullptr ? exported_ : exports_->Find(arrival_);
    if (exported == nullptr || !exported->may_mount) return "";
    return std::string(exported->scope.begin(), exported->scope.end()) + arrival_.peer;
  }

  bool MayGoOn() override {
    // What it gets is not decided before the first request: it may be about to begin with TLS.
    if (exported_ == nullptr) return !ended_ && exports_->Accept(arrival_).ok();
    LookAgain();
    return !ended_;
  }

  absl::Status Admission() override {
    const std::shared_ptr<const Export> latest = exported();
    if (latest == nullptr) return absl::UnavailableError("the export has changed");
    if (latest->may_mount) return exports_->CheckNewMount(arrival_);
    if (arrival_.principal.empty()) return absl::UnauthenticatedError(latest->reason);
    if (latest->fs_id() == 0) return absl::NotFoundError(latest->reason);
    return absl::PermissionDeniedError(latest->reason);
  }

  // Null: nothing, or not what it was. The connection ends.
  std::shared_ptr<const Export> exported() {
    LookAgain();
    return ended_ ? nullptr : exported_;
  }

 private:
  void LookAgain() {
    const uint64_t version = exports_->version();
    if (version == version_) return;
    version_ = version;
    const absl::Status accepted = exports_->Accept(arrival_);
    if (absl::IsPermissionDenied(accepted) && !ended_)
      log_->TurnedAway(arrival_, exports_->FileSystemAt(arrival_.address), accepted);
    std::shared_ptr<const Export> latest = accepted.ok() ? exports_->Find(arrival_) : nullptr;
    ended_ = latest == nullptr || (exported_ != nullptr && latest->scope != exported_->scope);
    if (ended_) return;
    if (exported_ == nullptr || !SameRights(*latest, *exported_)) log_->Decided(arrival_, *latest);
    const nfsstat4 before = exported_ == nullptr ? NFS4_OK : exported_->data_status;
    if (latest->data_status != before) log_->KeyChanged(arrival_, *latest);
    exported_ = std::move(latest);
    clients_->Put(this, arrival_, *exported_);
    if (!exported_->may_mount) return;
    JoinFlow(exported_->flow);
    if (exported_->mount_target.empty()) direct_->Add(&last_request_ms_, exported_->fs_id());
  }

  void JoinFlow(const traffic::FlowSettings& settings) {
    if (!traffic_.has_value())
      traffic_.emplace(flows_->Join(settings), settings, arrival_.peer, this);
    traffic_->flow().Update(settings);
  }

  static bool SameRights(const Export& a, const Export& b) {
    return a.may_mount == b.may_mount && a.may_write == b.may_write &&
           a.may_be_root == b.may_be_root;
  }

  const ExportSource* const exports_;
  MountLog* const log_;
  ClientList* const clients_;
  DirectMounts* const direct_;
  traffic::FlowTable* const flows_;
  std::optional<traffic::Connection> traffic_;
  Arrival arrival_;
  DirectMounts::LastRequestMs last_request_ms_ = INT64_MIN;
  uint64_t version_ = 0;  // of the source, before it was asked last; 0: never
  std::shared_ptr<const Export> exported_;
  uint64_t tunnel_client_ = 0;
  uint64_t requests_ = 0;
  bool ended_ = false;
};

// Until it is known again whose the address is. False: not in time. The connection is closed then,
// so that a balancer may lead the client to a front-end that knows; where none does, clients wait
// for the metadata anyway.
boost::asio::awaitable<bool> AwaitNews(const ExportSource& exports, const std::string& address) {
  constexpr auto kPause = std::chrono::milliseconds(100);
  constexpr int kPauses = 200;
  boost::asio::steady_timer timer(co_await boost::asio::this_coro::executor);
  for (int i = 0; i < kPauses && !exports.stopping(); ++i) {
    timer.expires_after(kPause);
    co_await timer.async_wait(boost::asio::as_tuple(boost::asio::use_awaitable));
    if (!exports.MayBeOutdated(address)) co_return true;
  }
  co_return false;
}

}  // namespace

std::unique_ptr<rpc::ConnectionState> NfsProgram::Accept(const std::string& address,
                                                         const std::string& peer) {
  Arrival arrival{.address = address, .peer = peer};
  const absl::Status accepted = exports_->Accept(arrival);
  if (accepted.ok()) {
    return std::make_unique<Mount>(exports_, &log_, &clients_, &direct_mounts_, &flows_,
                                   std::move(arrival));
  }
  log_.TurnedAway(arrival, exports_->FileSystemAt(address), accepted);
  return nullptr;
}

boost::asio::awaitable<bool> NfsProgram::Identify(rpc::ConnectionState* connection,
                                                  std::optional<std::string> certificate) {
  Arrival* const arrival = static_cast<Mount*>(connection)->arrival();
  arrival->peer_port = connection->peer_port;
  if (exports_->MayBeOutdated(arrival->address) &&
      !co_await AwaitNews(*exports_, arrival->address)) {
    co_return false;
  }
  // By what was known when it came it may have been let in wrongly.
  if (!exports_->Accept(*arrival).ok()) co_return false;
  co_return co_await exports_->Identify(std::move(certificate), arrival);
}

boost::asio::awaitable<rpc::Results> NfsProgram::Run(rpc::Call call) {
  if (call.procedure != kProcCompound) {
    co_return rpc::Results{rpc::AcceptStatus::kProcedureUnavailable};
  }
  Mount* const mount = static_cast<Mount*>(call.connection);
  const std::string& address = mount->arrival()->address;
  if (exports_->MayBeOutdated(address) && !co_await AwaitNews(*exports_, address)) {
    co_return rpc::Results{.undecided = true};
  }
  if (mount->ending) co_return rpc::Results{.undecided = true};
  std::shared_ptr<const Export> exported = mount->exported();
  if (exported == nullptr) co_return rpc::Results{.undecided = true};
  CompoundCall compound{std::move(call.arguments), std::move(call.credentials),
                        std::move(exported),       call.connection_id,
                        call.record_bytes,         call.xid,
                        mount->arrival()->peer,    std::move(call.client),
                        mount->traffic(),          [mount] { return mount->exported(); },
                        mount->tunnel_client()};
  compound.reply_room = call.reply_room;
  compound.may_be_resent = mount->CountRequest();
  const int64_t began_ns = services_->clock().MonotonicNs();
  mount->NoteRequest(began_ns / 1'000'000);
  CompoundAnswer answer = co_await RunCompound(*services_, std::move(compound));
  if (answer.undecided) co_return rpc::Results{.undecided = true};
  if (answer.reply == nullptr) co_return rpc::Results{rpc::AcceptStatus::kGarbageArguments};
  Load::Add(services_->load().requests, 1);
  Load::Add(services_->load().request_ns, services_->clock().MonotonicNs() - began_ns);
  co_return rpc::Results{rpc::AcceptStatus::kSuccess, std::move(answer.reply)};
}

}  // namespace openefs::nfs4
