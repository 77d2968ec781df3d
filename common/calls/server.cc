#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/security/auth_context.h>
#include <grpcpp/security/server_credentials.h>
#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "common/calls/accepted_port.h"
#include "common/calls/asked_call.h"
#include "common/calls/call_metrics.h"
#include "common/calls/channel.h"
#include "common/calls/grpc_status.h"
#include "common/calls/listener.h"
#include "common/calls/methods.h"
#include "common/calls/poller.h"
#include "common/calls/reflection.h"
#include "common/calls/revocation_list.h"
#include "common/calls/security.h"
#include "common/calls/socket_cookie.h"
#include "common/calls/stream.h"
#include "common/check.h"
#include "common/clock.h"
#include "common/timers.h"

namespace openefs::calls {
namespace {

// Streams, and as many unary calls: far more than a cluster has roles. They are counted apart, so
// that calls which stay open cannot keep Raft from connecting.
constexpr size_t kMaxOpen = 4096;

// Hosts with a join token can ask for enrolment and nothing else: a few at a time, for as long as
// that may take. Neither one host nor one token, which may be revoked, can keep others from it.
// They are few, because gRPC holds up to kMaxBatchBytes of a request before its size is known.
constexpr int64_t kMaxNewHosts = 12;
constexpr int64_t kMaxNewHostsAlike = 3;
constexpr int64_t kNewHostMs = 30'000;

// Stop looks so often whether unary calls are answered.
constexpr int64_t kLookMs = 20;

// How long Stop waits for clients to take their last replies before it cuts their streams.
constexpr int64_t kFlushMs = 1'000;

// The address alone could belong to somebody else by now. The certificate's key is proven.
std::string ConnectionOf(const grpc::ServerContext& context) {
  std::string name = context.peer();
  for (const grpc::string_ref& pem :
       context.auth_context()->FindPropertyValues(GRPC_X509_PEM_CERT_PROPERTY_NAME)) {
    name.append(pem.data(), pem.size());
  }
  return name;
}

// What ports and streams know of a server.
class Accepted final : public StreamOwner,
                       public PortKeeper,
                       public RevocationList::Listener,
                       public std::enable_shared_from_this<Accepted> {
 public:
  explicit Accepted(SecurityPtr security) : security_(std::move(security)) {}

  // Before the server starts: what it answers, and then what it says of that.
  OriginHandlers& handlers() { return *handlers_; }
  void Declare();

  grpc::AsyncGenericService* service() { return &service_; }
  UnprovenConnections* unproven() { return &unproven_; }
  // Once gRPC's server runs: takes its calls from `queue`.
  void Start(grpc::ServerCompletionQueue* queue);
  size_t streams() const {
    MutexLock lock(mu_);
    return streams_.size();
  }
  // Waits for the replies that handlers owe, and a moment for peers to take them. Cancels the rest.
  void Stop();
  // After Stop: waits until all calls have ended.
  void AwaitCalls();
  // Once gRPC's server is shut down: waits until no port needs it any more.
  void AwaitPorts();

  void OnCall(AcceptedPort& port) override;
  void OnPortGone() override;
  void OnRevocation() override;

  void OnClosed(Stream& stream) override;
  void OnIdle(Stream& stream) override { ForgetIfDone(stream); }
  void OnEnded(Stream& stream, const grpc::Status&) override { ForgetIfDone(stream); }

 private:
  void AwaitCall();
  // They return the reason of a refusal, or OK.
  grpc::Status Begin(AcceptedPort& port);
  grpc::Status BeginStream(PeerRights rights, AcceptedPort& port);
  grpc::Status BeginAsked(const OriginHandler& handler, PeerRights rights, AcceptedPort& port);
  PeerRights RightsOf(const grpc::ServerContext& context) const {
    return security_ == nullptr ? PeerRights() : security_->RightsOf(context);
  }
  PeerRights RightsOfAsked(const grpc::ServerContext& context) const;
  std::shared_ptr<Stream> NewStream(const grpc::ServerContext& context, PeerRights rights) {
    return std::make_shared<Stream>(weak_from_this(), handlers_,
                                    std::make_shared<PendingCalls>(context.peer()),
                                    Stream::Excess::kWaits, std::move(rights));
  }
  bool IsRevoked(const PeerRights& rights) const {
    const tls::Identity* peer = rights.identity();
    return peer != nullptr && security_->revocations().Contains({peer->role, peer->node_id});
  }
  void ForgetIfDone(Stream& stream);
  absl::flat_hash_set<std::shared_ptr<Stream>> Streams() const {
    MutexLock lock(mu_);
    return streams_;
  }
  // `open`: so many of its kind are there.
  grpc::Status Admit(const PeerRights& rights, size_t open) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool IsEmpty() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return streams_.empty() && asked_calls_.empty();
  }
  bool Owes() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool HasRoomForNewHost(const PeerRights& rights) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const SecurityPtr security_;  // null: in clear
  const std::shared_ptr<OriginHandlers> handlers_ = std::make_shared<OriginHandlers>();
  std::map<std::string, OriginHandler> asked_;  // by path; constant once the server starts
  grpc::AsyncGenericService service_;
  UnprovenConnections unproven_;
  grpc::ServerCompletionQueue* queue_ = nullptr;  // constant after Start

  mutable Mutex mu_;
  CondVar changed_;  // while stopping: a stream or port went, or a stream owes no reply any more
  size_t ports_ ABSL_GUARDED_BY(mu_) = 0;
  bool stopping_ ABSL_GUARDED_BY(mu_) = false;
  // All that gRPC still knows, or that have a reply to come.
  absl::flat_hash_set<std::shared_ptr<Stream>> streams_ ABSL_GUARDED_BY(mu_);
  // The connections of the open streams whose peers have proven who they are.
  std::map<const Stream*, std::string> proven_ ABSL_GUARDED_BY(mu_);
  absl::flat_hash_set<AskedCall*> asked_calls_ ABSL_GUARDED_BY(mu_);
};

grpc::Status RefuseNobody(const PeerRights& rights, const std::string& path) {
  return ToGrpcStatus(rights.RefuseNobody(path));
}

grpc::Status RefuseRevoked() { return ToGrpcStatus(RevokedCallerError()); }

void LimitTimeOfNewHost(const std::shared_ptr<AskedCall>& call) {
  if (!call->rights().is_nobody()) return;
  Timers::Get().RunAfter(kNewHostMs, [weak = std::weak_ptr(call)] {
    if (const auto still_there = weak.lock()) still_there->Cancel();
  });
}

OriginHandler Counted(Method method, const OriginHandler* handler) {
  return [method, handler](Message request, ReplyCallback reply, Origin& origin) {
    CountServed(method);
    (*handler)(std::move(request), std::move(reply), origin);
  };
}

void Accepted::Declare() {
  std::vector<std::string> services;
  for (const auto& [method, handler] : *handlers_) {
    const std::string path = PathOf(method);
    if (path.empty()) continue;
    if (IsUnary(method)) asked_[path] = Counted(method, &handler);
    const std::string service = path.substr(1, path.rfind('/') - 1);
    if (std::count(services.begin(), services.end(), service) == 0) services.push_back(service);
  }
  services.push_back("grpc.health.v1.Health");
  for (const char* path : kReflectionPaths) asked_[path] = AnswerReflection(services);
  asked_[kHealthPath] = AnswerHealth(services, /*watch=*/false);
  asked_[kHealthWatchPath] = AnswerHealth(services, /*watch=*/true);
}

void Accepted::Start(grpc::ServerCompletionQueue* queue) {
  queue_ = queue;
  if (security_ != nullptr) security_->revocations().Subscribe(weak_from_this());
  AwaitCall();
}

void Accepted::AwaitCall() {
  {
    MutexLock lock(mu_);
    ++ports_;
  }
  AcceptedPort::Await(service_, queue_, this);
}

void Accepted::OnCall(AcceptedPort& port) {
  AwaitCall();
  if (const grpc::Status refusal = Begin(port); !refusal.ok()) port.End(refusal);
}

void Accepted::OnPortGone() {
  MutexLock lock(mu_);
  if (--ports_ == 0) changed_.SignalAll();
}

// Admit checks under the same lock, so no call slips in between.
void Accepted::OnRevocation() {
  for (const auto& stream : Streams()) {
    if (!IsRevoked(stream->rights())) continue;
    stream->Close(RefuseRevoked());
    stream->Cancel();
  }
  MutexLock lock(mu_);
  for (AskedCall* call : asked_calls_) {
    if (IsRevoked(call->rights())) call->Cancel();
  }
}

void Accepted::AwaitPorts() {
  MutexLock lock(mu_);
  while (ports_ != 0) changed_.Wait(mu_);
}

grpc::Status Accepted::Begin(AcceptedPort& port) {
  const grpc::GenericServerContext& context = port.context();
  const std::string& path = context.method();
  PeerRights rights = IsStreamPath(path) ? RightsOf(context) : RightsOfAsked(context);
  unproven_.NoteCall(context.peer(), !rights.is_nobody());
  const bool enrols = !rights.token_id().empty() && path == PathOf(Method::kEnrol);
  if (rights.is_nobody() && !enrols) return RefuseNobody(rights, path);
  if (IsStreamPath(path)) return BeginStream(std::move(rights), port);
  const auto asked = asked_.find(path);
  if (asked != asked_.end()) return BeginAsked(asked->second, std::move(rights), port);
  return {grpc::StatusCode::UNIMPLEMENTED, "unknown method"};
}

grpc::Status Accepted::Admit(const PeerRights& rights, size_t open) const {
  if (stopping_) return {grpc::StatusCode::UNAVAILABLE, "server is stopping"};
  if (IsRevoked(rights)) return RefuseRevoked();
  if (open >= kMaxOpen) return {grpc::StatusCode::RESOURCE_EXHAUSTED, "too many RPCs"};
  if (rights.is_nobody() && !HasRoomForNewHost(rights)) {
    ReportCutPeer(rights.address());
    return {grpc::StatusCode::ABORTED, "too many hosts are joining at once"};
  }
  return grpc::Status::OK;
}

// A connection shows the certificate of its handshake for as long as it lives, also when that one
// has been renewed and has ended. So a unary call has the rights of the stream beside it.
PeerRights Accepted::RightsOfAsked(const grpc::ServerContext& context) const {
  if (security_ == nullptr) return {};
  const std::string connection = ConnectionOf(context);
  {
    MutexLock lock(mu_);
    for (const auto& [stream, its_connection] : proven_) {
      if (its_connection == connection) return stream->rights();
    }
  }
  return RightsOf(context);
}

grpc::Status Accepted::BeginStream(PeerRights rights, AcceptedPort& port) {
  const grpc::GenericServerContext& context = port.context();
  const std::shared_ptr<Stream> stream = NewStream(context, std::move(rights));
  {
    MutexLock lock(mu_);
    if (grpc::Status room = Admit(stream->rights(), streams_.size()); !room.ok()) return room;
    streams_.insert(stream);
    if (stream->rights().identity() != nullptr) proven_[stream.get()] = ConnectionOf(context);
  }
  port.Serve(stream);
  port.SayTaken();
  stream->Begin(&port);
  stream->OnUp();
  return grpc::Status::OK;
}

grpc::Status Accepted::BeginAsked(const OriginHandler& handler, PeerRights rights,
                                  AcceptedPort& port) {
  const std::shared_ptr<Stream> origin = NewStream(port.context(), std::move(rights));
  origin->Close(grpc::Status::OK);
  const auto call = std::make_shared<AskedCall>(handler, &port, origin, [this](AskedCall& done) {
    MutexLock lock(mu_);
    asked_calls_.erase(&done);
    changed_.SignalAll();
  });
  if (port.context().method() == kHealthWatchPath) call->StayOpen();
  {
    MutexLock lock(mu_);
    if (grpc::Status room = Admit(call->rights(), asked_calls_.size()); !room.ok()) return room;
    asked_calls_.insert(call.get());
  }
  LimitTimeOfNewHost(call);
  port.Serve(call);
  call->Begin();
  return grpc::Status::OK;
}

void Accepted::OnClosed(Stream& stream) {
  stream.calls().FailAll(absl::UnavailableError("the peer's connection has ended"));
  stream.calls().RunReady();
}

void Accepted::ForgetIfDone(Stream& stream) {
  MutexLock lock(mu_);
  if (stream.IsDone()) {
    proven_.erase(&stream);
    streams_.erase(std::static_pointer_cast<Stream>(stream.shared_from_this()));
  }
  if (stopping_) changed_.SignalAll();
}

bool Accepted::HasRoomForNewHost(const PeerRights& rights) const {
  int64_t all = 0;
  int64_t alike = 0;
  for (const AskedCall* call : asked_calls_) {
    if (!call->rights().is_nobody()) continue;
    ++all;
    if (call->rights().token_id() == rights.token_id() ||
        HostOfPeer(call->rights().address()) == HostOfPeer(rights.address())) {
      ++alike;
    }
  }
  return all < kMaxNewHosts && alike < kMaxNewHostsAlike;
}

bool Accepted::Owes() const {
  const auto owes = [](const auto& call) { return call->Owes(); };
  return std::ranges::any_of(streams_, owes) || std::ranges::any_of(asked_calls_, owes);
}

void Accepted::Stop() {
  {
    MutexLock lock(mu_);
    stopping_ = true;
    for (AskedCall* call : asked_calls_) {
      if (call->stays_open()) call->Cancel();
    }
  }
  for (const auto& stream : Streams()) stream->Drain();
  {
    MutexLock lock(mu_);
    while (Owes()) changed_.WaitForMs(mu_, kLookMs);
    const int64_t end_ms = SystemClock::Get()->MonotonicMs() + kFlushMs;
    for (int64_t left_ms = kFlushMs; left_ms > 0 && !IsEmpty();) {
      changed_.WaitForMs(mu_, left_ms);
      left_ms = end_ms - SystemClock::Get()->MonotonicMs();
    }
  }
  for (const auto& stream : Streams()) stream->Cancel();
  MutexLock lock(mu_);
  for (AskedCall* call : asked_calls_) call->Cancel();
}

void Accepted::AwaitCalls() {
  MutexLock lock(mu_);
  while (!IsEmpty()) changed_.Wait(mu_);
}

class GrpcServer final : public Server {
 public:
  explicit GrpcServer(const SecurityPtr& security)
      : security_(security), accepted_(std::make_shared<Accepted>(security)) {
    Register(Method::kLinkProbe,
             [](Message request, ReplyCallback reply) { reply(std::move(request)); });
  }
  ~GrpcServer() override { Stop(); }

  void Register(Method method, Handler handler) override {
    RegisterWithOrigin(
        method, [handler = std::move(handler)](Message request, ReplyCallback reply, Origin&) {
          handler(std::move(request), std::move(reply));
        });
  }
  void RegisterWithOrigin(Method method, OriginHandler handler) override {
    OPENEFS_CHECK(server_ == nullptr);
    const bool is_new =
        accepted_->handlers().emplace(method, OnlyWhoMay(method, std::move(handler))).second;
    OPENEFS_CHECK(is_new);
  }

  absl::Status Start(const std::string& address) override;
  int port() const override { return port_; }
  size_t streams() const override { return accepted_->streams(); }
  void Stop() override {
    if (server_ == nullptr) return;
    accepted_->Stop();
    listener_ = nullptr;
    // gRPC closes no connection while a write is blocked, as one to a dead host is for 15 minutes.
    Timers::Get().RunAfter(kFlushMs, [cookies = std::move(cookies_)] {
      for (const auto& [socket, cookie] : cookies) CutSocket(socket, cookie);
    });
    accepted_->AwaitCalls();
    server_->Shutdown();
    accepted_->AwaitPorts();
    server_ = nullptr;
  }

 private:
  const SecurityPtr security_;  // null: in clear
  const std::shared_ptr<Accepted> accepted_;
  std::shared_ptr<Poller> poller_;
  std::unique_ptr<grpc::Server> server_;
  std::unique_ptr<grpc::experimental::ExternalConnectionAcceptor> acceptor_;
  std::map<int, uint64_t> cookies_;  // of each descriptor's last connection; the listener's thread
  std::unique_ptr<Listener> listener_;
  int port_ = 0;
};

absl::Status GrpcServer::Start(const std::string& address) {
  OPENEFS_CHECK(server_ == nullptr);
  absl::StatusOr<std::unique_ptr<Listener>> listener = Listener::Open(address);
  if (!listener.ok()) return listener.status();
  accepted_->Declare();
  poller_ = Poller::ForNewServer();
  grpc::ServerBuilder& builder = poller_->builder();
  acceptor_ = builder.experimental().AddExternalConnectionAcceptor(
      grpc::ServerBuilder::experimental_type::ExternalConnectionType::FROM_FD,
      security_ == nullptr ? grpc::InsecureServerCredentials() : security_->ForServer());
  builder.RegisterAsyncGenericService(accepted_->service());
  server_ = builder.BuildAndStart();
  if (server_ == nullptr) return absl::UnavailableError("gRPC cannot serve; its reason is logged");
  accepted_->Start(poller_->queue());
  listener_ = *std::move(listener);
  port_ = listener_->port();
  listener_->Start(accepted_->unproven(), [this](int connection) {
    cookies_[connection] = CookieOf(connection);
    grpc::experimental::ExternalConnectionAcceptor::NewConnectionParameters taken;
    taken.fd = connection;
    acceptor_->HandleNewConnection(&taken);
  });
  return absl::OkStatus();
}

}  // namespace

std::unique_ptr<Server> MakeServer(SecurityPtr security) {
  return std::make_unique<GrpcServer>(security);
}

}  // namespace openefs::calls
