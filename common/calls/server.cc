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
#include "common/calls/asked_call.h"
#include "common/calls/call_metrics.h"
#include "common/calls/channel.h"
#include "common/calls/grpc_options.h"
#include "common/calls/listener.h"
#include "common/calls/methods.h"
#include "common/calls/reflection.h"
#include "common/calls/security.h"
#include "common/calls/stream.h"
#include "common/check.h"
#include "common/clock.h"
#include "common/timers.h"
#include "common/tsan.h"

namespace openefs::calls {
namespace {

// Streams and unary calls together: far more than a cluster has roles.
constexpr size_t kMaxStreams = 4096;

// Peers that have not proven who they are can ask for enrolment and nothing else: a few at a time,
// for as long as that may take. One host alone cannot keep the others from it.
constexpr int64_t kMaxNobodies = 64;
constexpr int64_t kMaxNobodiesOfHost = 8;
constexpr int64_t kNobodyMs = 30'000;

// Stop looks so often whether unary calls are answered.
constexpr int64_t kLookMs = 20;

// How long Stop waits for clients to take their last replies before it cuts their streams.
constexpr int64_t kFlushMs = 1'000;

// The address alone could belong to somebody else by now. The certificate's key is proven.
std::string ConnectionOf(const grpc::CallbackServerContext& context) {
  std::string name = context.peer();
  for (const grpc::string_ref& pem :
       context.auth_context()->FindPropertyValues(GRPC_X509_PEM_CERT_PROPERTY_NAME)) {
    name.append(pem.data(), pem.size());
  }
  return name;
}

// Ends a call before it began.
class Refusal final : public grpc::ServerGenericBidiReactor {
 public:
  explicit Refusal(grpc::Status status) { Finish(std::move(status)); }
  void OnDone() override { delete this; }
};

// The end that was connected to.
class AcceptedPort final : public StreamPort, public grpc::ServerGenericBidiReactor {
 public:
  AcceptedPort(std::shared_ptr<Stream> stream, grpc::CallbackServerContext* context)
      : stream_(std::move(stream)), context_(context) {}

  void Begin() {
    TsanRelease(this);
    StartSendInitialMetadata();  // tells the client that it may call
    stream_->Begin(this);
    stream_->OnUp();
  }

  void Read(grpc::ByteBuffer* into) override { StartRead(into); }
  void Write(const grpc::ByteBuffer* batch) override { StartWrite(batch); }
  void End(const grpc::Status& status) override { Finish(status); }
  void Cancel() override { context_->TryCancel(); }

 private:
  void OnReadDone(bool ok) override {
    const TsanHandOver hand_over(this);
    stream_->OnRead(ok);
  }
  void OnWriteDone(bool ok) override {
    const TsanHandOver hand_over(this);
    stream_->OnWritten(ok);
  }
  void OnCancel() override {
    const TsanHandOver hand_over(this);
    stream_->Close(grpc::Status::CANCELLED);
  }
  void OnDone() override {
    TsanAcquire(this);
    stream_->OnEnded(grpc::Status::OK);
    delete this;
  }

  const std::shared_ptr<Stream> stream_;
  grpc::CallbackServerContext* const context_;
};

// What gRPC's threads and streams know of a server.
class Accepted final : public StreamOwner,
                       public grpc::CallbackGenericService,
                       public std::enable_shared_from_this<Accepted> {
 public:
  explicit Accepted(SecurityPtr security) : security_(std::move(security)) {}

  // Before the server starts: what it answers, and then what it says of that.
  OriginHandlers& handlers() { return *handlers_; }
  void Declare();

  grpc::ServerGenericBidiReactor* CreateReactor(
      grpc::GenericCallbackServerContext* context) override;
  size_t streams() const {
    MutexLock lock(mu_);
    return streams_.size();
  }
  // Waits for the replies that handlers owe, and a moment for peers to take them.
  void Stop();

  void OnClosed(Stream& stream) override;
  void OnIdle(Stream& stream) override { ForgetIfDone(stream); }
  void OnEnded(Stream& stream, const grpc::Status&) override { ForgetIfDone(stream); }

 private:
  grpc::ServerGenericBidiReactor* BeginStream(grpc::CallbackServerContext* context);
  grpc::ServerGenericBidiReactor* BeginAsked(const OriginHandler& handler,
                                             grpc::GenericCallbackServerContext* context);
  PeerRights RightsOf(const grpc::CallbackServerContext& context) const {
    return security_ == nullptr ? PeerRights() : security_->RightsOf(context);
  }
  PeerRights RightsOfAsked(const grpc::CallbackServerContext& context) const;
  std::shared_ptr<Stream> NewStream(grpc::CallbackServerContext* context, PeerRights rights) {
    return std::make_shared<Stream>(weak_from_this(), handlers_,
                                    std::make_shared<PendingCalls>(context->peer()),
                                    Stream::Excess::kWaits, std::move(rights));
  }
  template <typename Call>
  static void LimitTimeOfNobody(const std::shared_ptr<Call>& call) {
    if (!call->rights().is_nobody()) return;
    Timers::Get().RunAfter(kNobodyMs, [weak = std::weak_ptr(call)] {
      if (const auto still_there = weak.lock()) still_there->Cancel();
    });
  }
  void ForgetIfDone(Stream& stream);
  absl::flat_hash_set<std::shared_ptr<Stream>> Streams() const {
    MutexLock lock(mu_);
    return streams_;
  }
  grpc::Status Admit(const PeerRights& rights) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool IsEmpty() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return streams_.empty() && asked_calls_.empty();
  }
  bool Owes() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool HasRoomForNobody(const std::string& host) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const SecurityPtr security_;  // null: in clear
  const std::shared_ptr<OriginHandlers> handlers_ = std::make_shared<OriginHandlers>();
  std::map<std::string, OriginHandler> asked_;  // by path; constant once the server starts

  mutable Mutex mu_;
  CondVar changed_;  // while stopping: a stream went, or owes no reply any more
  bool stopping_ ABSL_GUARDED_BY(mu_) = false;
  // All that gRPC still knows, or that have a reply to come.
  absl::flat_hash_set<std::shared_ptr<Stream>> streams_ ABSL_GUARDED_BY(mu_);
  // The connections of the open streams whose peers have proven who they are.
  std::map<const Stream*, std::string> proven_ ABSL_GUARDED_BY(mu_);
  absl::flat_hash_set<AskedCall*> asked_calls_ ABSL_GUARDED_BY(mu_);
};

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
  asked_[kHealthPath] = AnswerHealth(services);
}

grpc::ServerGenericBidiReactor* Accepted::CreateReactor(
    grpc::GenericCallbackServerContext* context) {
  TsanAcquire(this);
  if (IsStreamPath(context->method())) return BeginStream(context);
  const auto asked = asked_.find(context->method());
  if (asked != asked_.end()) return BeginAsked(asked->second, context);
  return new Refusal({grpc::StatusCode::UNIMPLEMENTED, "unknown method"});
}

grpc::Status Accepted::Admit(const PeerRights& rights) const {
  if (stopping_) return {grpc::StatusCode::UNAVAILABLE, "server stops"};
  if (streams_.size() + asked_calls_.size() >= kMaxStreams) {
    return {grpc::StatusCode::RESOURCE_EXHAUSTED, "too many calls"};
  }
  if (rights.is_nobody() && !HasRoomForNobody(HostOfPeer(rights.address()))) {
    return {grpc::StatusCode::UNAVAILABLE, "too many hosts without a certificate call at once"};
  }
  return grpc::Status::OK;
}

// A connection shows the certificate of its handshake for as long as it lives, also when that one
// has been renewed and has ended. So a unary call has the rights of the stream beside it.
PeerRights Accepted::RightsOfAsked(const grpc::CallbackServerContext& context) const {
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

grpc::ServerGenericBidiReactor* Accepted::BeginStream(grpc::CallbackServerContext* context) {
  const std::shared_ptr<Stream> stream = NewStream(context, RightsOf(*context));
  {
    MutexLock lock(mu_);
    if (grpc::Status room = Admit(stream->rights()); !room.ok()) return new Refusal(room);
    streams_.insert(stream);
    if (stream->rights().identity() != nullptr) proven_[stream.get()] = ConnectionOf(*context);
  }
  LimitTimeOfNobody(stream);
  auto* port = new AcceptedPort(stream, context);
  port->Begin();
  return port;
}

grpc::ServerGenericBidiReactor* Accepted::BeginAsked(const OriginHandler& handler,
                                                     grpc::GenericCallbackServerContext* context) {
  const std::shared_ptr<Stream> origin = NewStream(context, RightsOfAsked(*context));
  origin->Close(grpc::Status::OK);
  if (origin->rights().is_nobody() && context->method() != PathOf(Method::kEnrol)) {
    const absl::Status refused = origin->rights().RefuseNobody(context->method());
    return new Refusal({grpc::StatusCode::PERMISSION_DENIED, std::string(refused.message())});
  }
  const auto call = std::make_shared<AskedCall>(handler, context, origin,
                                                [self = shared_from_this()](AskedCall& done) {
                                                  MutexLock lock(self->mu_);
                                                  self->asked_calls_.erase(&done);
                                                  self->changed_.SignalAll();
                                                });
  {
    MutexLock lock(mu_);
    if (grpc::Status room = Admit(call->rights()); !room.ok()) return new Refusal(room);
    asked_calls_.insert(call.get());
  }
  LimitTimeOfNobody(call);
  call->Begin();
  return call.get();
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

bool Accepted::HasRoomForNobody(const std::string& host) const {
  int64_t all = 0;
  int64_t of_host = 0;
  const auto count = [&](const auto& call) {
    if (!call->rights().is_nobody()) return;
    ++all;
    if (HostOfPeer(call->rights().address()) == host) ++of_host;
  };
  std::ranges::for_each(streams_, count);
  std::ranges::for_each(asked_calls_, count);
  return all < kMaxNobodies && of_host < kMaxNobodiesOfHost;
}

bool Accepted::Owes() const {
  const auto owes = [](const auto& call) { return call->Owes(); };
  return std::ranges::any_of(streams_, owes) || std::ranges::any_of(asked_calls_, owes);
}

void Accepted::Stop() {
  {
    MutexLock lock(mu_);
    stopping_ = true;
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
  while (!IsEmpty()) changed_.Wait(mu_);
}

class GrpcServer final : public Server {
 public:
  explicit GrpcServer(const SecurityPtr& security)
      : security_(security), accepted_(std::make_shared<Accepted>(security)) {}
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
    server_->Shutdown();
    server_ = nullptr;
  }

 private:
  const SecurityPtr security_;  // null: in clear
  const std::shared_ptr<Accepted> accepted_;
  std::unique_ptr<grpc::Server> server_;
  std::unique_ptr<grpc::experimental::ExternalConnectionAcceptor> acceptor_;
  std::unique_ptr<Listener> listener_;
  int port_ = 0;
};

absl::Status GrpcServer::Start(const std::string& address) {
  OPENEFS_CHECK(server_ == nullptr);
  absl::StatusOr<std::unique_ptr<Listener>> listener = Listener::Open(address);
  if (!listener.ok()) return listener.status();
  accepted_->Declare();
  grpc::ServerBuilder builder;
  ConfigureServer(builder);
  acceptor_ = builder.experimental().AddExternalConnectionAcceptor(
      grpc::ServerBuilder::experimental_type::ExternalConnectionType::FROM_FD,
      security_ == nullptr ? grpc::InsecureServerCredentials() : security_->ForServer());
  builder.RegisterCallbackGenericService(accepted_.get());
  TsanRelease(accepted_.get());
  server_ = builder.BuildAndStart();
  if (server_ == nullptr) return absl::UnavailableError("gRPC cannot serve; its reason is logged");
  listener_ = *std::move(listener);
  port_ = listener_->port();
  listener_->Start([this](int connection) {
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
