#include "common/calls/channel.h"

#include <grpcpp/generic/generic_stub.h>

#include <algorithm>
#include <atomic>
#include <optional>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/strings/str_cat.h"
#include "common/calls/dialed_port.h"
#include "common/calls/frame.h"
#include "common/calls/grpc_options.h"
#include "common/calls/grpc_status.h"
#include "common/calls/methods.h"
#include "common/calls/pending_calls.h"
#include "common/calls/revocation_list.h"
#include "common/calls/security.h"
#include "common/calls/stream.h"
#include "common/calls/unary_calls.h"
#include "common/clock.h"
#include "common/host_port.h"
#include "common/log.h"
#include "common/mutex.h"
#include "common/name_cache.h"
#include "common/random.h"
#include "common/timers.h"

namespace openefs::calls {
namespace {

// How long calls wait for the first connection: processes of a cluster start at the same time.
constexpr int64_t kFirstConnectMs = 1'000;
// The first look-up of a host name comes before that. One name server that is silent takes 5 s.
constexpr int64_t kFirstLookUpMs = 7'000;
constexpr int64_t kAwaitLookUpMs = 5;
constexpr int64_t kFollowNameMs = 250;
// Pause before a new stream after one broke; doubles while streams do not last.
constexpr int64_t kFirstPauseMs = 50;
constexpr int64_t kLastPauseMs = 1'000;
constexpr int64_t kLastedMs = 5'000;
// So long the peer's refusal of a stream is the reason that calls are given. A peer that is still
// there has said it again by then.
constexpr int64_t kRefusalHoldsMs = 3 * kLastPauseMs;
// Revocation is permanent, and the handshakes of a whole host would keep its former peers busy.
constexpr int64_t kRevokedPauseMs = 60'000;
// The pause doubles up to this while another node answers at the address. It has probably replaced
// the peer, and handshakes with every channel of the cluster would starve it.
constexpr int64_t kLastOtherNodePauseMs = 16'000;

// Half as long to as long: peers that lost each other at once do not come back at once.
int64_t Jittered(int64_t pause_ms) {
  const auto spread = static_cast<uint64_t>(pause_ms / 2) + 1;
  return pause_ms / 2 + static_cast<int64_t>(SystemRandom::Get()->Next64() % spread);
}

std::shared_ptr<const OriginHandlers> WithoutOrigin(std::shared_ptr<const Handlers> handlers) {
  auto all = std::make_shared<OriginHandlers>();
  if (handlers == nullptr) return all;
  for (const auto& [method, handler] : *handlers) {
    all->emplace(method, OnlyWhoMay(method, [&handler, handlers](Message request,
                                                                 ReplyCallback reply, Origin&) {
                   handler(std::move(request), std::move(reply));
                 }));
  }
  return all;
}

// What the peer may ask back. Nobody but who is expected gets as far as asking.
PeerRights RightsOf(const std::string& address, const ExpectedPeer& peer) {
  if (peer.security == nullptr) return {};
  return {address, tls::Identity{.cluster_id = peer.security->self().cluster_id,
                                 .az = "any zone",
                                 .role = peer.role,
                                 .node_id = peer.node_id}};
}

// What outlives the Channel while gRPC and timers still know of it.
class ChannelCore final : public StreamOwner,
                          public RevocationList::Listener,
                          public std::enable_shared_from_this<ChannelCore> {
 public:
  ChannelCore(std::string address, std::shared_ptr<const Handlers> handlers,
              const ExpectedPeer& peer)
      : peer_(peer),
        path_(PathOf(peer.stream_of)),
        handlers_(WithoutOrigin(std::move(handlers))),
        rights_(RightsOf(address, peer)),
        calls_(std::make_shared<PendingCalls>(address)),
        unary_(std::make_shared<UnaryCalls>(calls_)),
        address_(std::move(address)) {}

  void Start() {
    if (peer_.security != nullptr) {
      peer_.security->revocations().Subscribe(weak_from_this());
      OnRevocation();
    }
    MutexLock lock(mu_);
    FollowAddress();
    if (!stub_.has_value()) Later(kFirstLookUpMs, &ChannelCore::GiveUpFirstConnect);
  }

  void Call(Method method, Message request, int64_t timeout_ms, ReplyCallback done);
  void Send(Method method, Message request);
  bool IsUp();
  uint64_t LostConnections() const { return lost_connections_; }
  void Redirect(const std::string& address);
  void Close();

  void OnRevocation() override;
  void OnUp() override;
  void OnClosed(Stream& stream) override;
  void OnEnded(Stream& stream, const grpc::Status& status) override;

 private:
  enum class State { kConnecting, kUp, kDown, kClosed };  // kConnecting: for the first time

  // gRPC dials again and again for as long as a stub lives, but not before its first call.
  void RenewStub() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    // With several addresses, gRPC gets the time to find the peer at a later one.
    const int64_t wait_ms = target_.find(',') == std::string::npos ? 0 : kFirstConnectMs;
    stub_.emplace(MakeGrpcChannel(
        target_, peer_, [met_ms = met_ms_] { *met_ms = SystemClock::Get()->MonotonicMs(); },
        [weak = weak_from_this(), wait_ms] { Later(weak, wait_ms, &ChannelCore::OnOtherNode); }));
  }
  void FollowAddress() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void FollowAddressAgain();
  void Retarget(std::string target) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void ComeUp() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void OpenStream() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Status WhyDown() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void NoteRefusal(const absl::Status& why) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Status Admit() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Status Transmit(Frame request, int64_t timeout_ms) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void StartStream();
  void GiveUpFirstConnect();
  void OnOtherNode();
  void Later(int64_t delay_ms, void (ChannelCore::*step)()) {
    Later(weak_from_this(), delay_ms, step);
  }
  static void Later(std::weak_ptr<ChannelCore> weak, int64_t delay_ms, void (ChannelCore::*step)());

  // Constant.
  // When a handshake has last ended that no stream followed; 0: none has.
  const std::shared_ptr<std::atomic<int64_t>> met_ms_ = std::make_shared<std::atomic<int64_t>>(0);
  const ExpectedPeer peer_;
  const char* const path_;
  const std::shared_ptr<const OriginHandlers> handlers_;
  const PeerRights rights_;
  const std::shared_ptr<PendingCalls> calls_;  // its lock is taken under mu_
  const std::shared_ptr<UnaryCalls> unary_;

  std::atomic<uint64_t> lost_connections_{0};

  Mutex mu_;
  std::string address_ ABSL_GUARDED_BY(mu_);
  std::string target_ ABSL_GUARDED_BY(mu_);  // the numeric addresses that the stub dials
  std::optional<grpc::GenericStub> stub_ ABSL_GUARDED_BY(mu_);  // unset until there are any
  absl::Status unresolved_ ABSL_GUARDED_BY(mu_);                // why there are none
  bool follows_again_ ABSL_GUARDED_BY(mu_) = false;             // its timer is set
  State state_ ABSL_GUARDED_BY(mu_) = State::kConnecting;
  bool peer_is_revoked_ ABSL_GUARDED_BY(mu_) = false;  // the channel stays down
  bool met_other_node_ ABSL_GUARDED_BY(mu_) = false;   // for the current stream
  std::shared_ptr<Stream> stream_ ABSL_GUARDED_BY(mu_);
  // Calls that wait for the first connection, each with its timeout.
  std::vector<std::pair<Frame, int64_t>> early_ ABSL_GUARDED_BY(mu_);
  absl::Status refusal_ ABSL_GUARDED_BY(mu_);  // what the peer has said of this end's certificate
  int64_t refused_until_ms_ ABSL_GUARDED_BY(mu_) = 0;
  int64_t up_since_ms_ ABSL_GUARDED_BY(mu_) = 0;
  int64_t pause_ms_ ABSL_GUARDED_BY(mu_) = kFirstPauseMs;
};

void ChannelCore::Later(std::weak_ptr<ChannelCore> weak, int64_t delay_ms,
                        void (ChannelCore::*step)()) {
  Timers::Get().RunAfter(delay_ms, [weak = std::move(weak), step] {
    if (const auto core = weak.lock()) ((*core).*step)();
  });
}

// gRPC gets no host names. Its resolver ignores most of nsswitch.conf, waits for a name server even
// if /etc/hosts has the name, and pauses for up to two minutes after failures.
void ChannelCore::FollowAddress() {
  if (state_ == State::kClosed || peer_is_revoked_) return;
  const std::string host = HostIn(address_);
  const bool is_connected = state_ == State::kUp && IsStreamPath(path_);
  if (!is_connected) {
    const std::optional<ResolvedAddresses> found = FindAddresses(host);
    unresolved_ = found.has_value() ? found->status() : absl::OkStatus();
    if (!unresolved_.ok() && state_ == State::kConnecting)
      Later(0, &ChannelCore::GiveUpFirstConnect);
    if (found.has_value() && found->ok()) Retarget(GrpcTarget(**found, PortIn(address_)));
  }
  if ((IsNumericAddress(host) && !is_connected) || std::exchange(follows_again_, true)) return;
  const bool calls_wait = state_ == State::kConnecting && !stub_.has_value();
  Later(calls_wait ? kAwaitLookUpMs : kFollowNameMs, &ChannelCore::FollowAddressAgain);
}

void ChannelCore::FollowAddressAgain() {
  MutexLock lock(mu_);
  follows_again_ = false;
  FollowAddress();
}

void ChannelCore::Redirect(const std::string& address) {
  MutexLock lock(mu_);
  if (std::exchange(address_, address) != address) FollowAddress();
}

void ChannelCore::Retarget(std::string target) {
  if (target == target_) return;
  const bool is_first = !stub_.has_value();
  target_ = std::move(target);
  met_other_node_ = false;
  RenewStub();
  if (!IsStreamPath(path_)) return ComeUp();
  if (stream_ != nullptr) stream_->Cancel();  // the next one uses the new stub
  if (!is_first && pause_ms_ > kLastPauseMs) Later(0, &ChannelCore::StartStream);
  if (!is_first) return;
  OpenStream();
  Later(kFirstConnectMs, &ChannelCore::GiveUpFirstConnect);
}

void ChannelCore::StartStream() {
  MutexLock lock(mu_);
  if (state_ != State::kClosed && !peer_is_revoked_ && stream_ == nullptr) OpenStream();
}

// Under the lock, so that no event of the stream comes before stream_ is set.
void ChannelCore::OpenStream() {
  stream_ = std::make_shared<Stream>(weak_from_this(), handlers_, calls_, Stream::Excess::kRefused,
                                     rights_);
  Dial(*stub_, path_, stream_);
}

void ChannelCore::GiveUpFirstConnect() {
  {
    MutexLock lock(mu_);
    if (state_ != State::kConnecting) return;
    state_ = State::kDown;
    early_.clear();
    calls_->FailAll(NotSent(WhyDown()));
  }
  calls_->RunReady();
}

absl::Status ChannelCore::WhyDown() const {
  if (peer_is_revoked_)
    return absl::UnavailableError(absl::StrCat("the certificate of ", address_, " is revoked"));
  if (!unresolved_.ok()) return unresolved_;
  const int64_t now_ms = SystemClock::Get()->MonotonicMs();
  if (now_ms < refused_until_ms_) return refusal_;
  const int64_t met_ms = *met_ms_;
  const bool hangs_up = met_ms != 0 && now_ms < met_ms + kRefusalHoldsMs;
  return absl::UnavailableError(absl::StrCat(
      "no connection to ", address_,
      hangs_up ? ", which is reachable but may refuse this host's certificate: see its log" : ""));
}

// A connection shows the certificate of its handshake for as long as it lives, so a renewed one
// needs a new connection.
void ChannelCore::NoteRefusal(const absl::Status& why) {
  refusal_ = why;
  refused_until_ms_ = SystemClock::Get()->MonotonicMs() + kRefusalHoldsMs;
  RenewStub();
}

absl::Status ChannelCore::Admit() const {
  if (state_ == State::kClosed) return absl::CancelledError("channel closed");
  return state_ == State::kDown ? WhyDown() : absl::OkStatus();
}

absl::Status ChannelCore::Transmit(Frame request, int64_t timeout_ms) {
  if (state_ == State::kConnecting) {
    early_.emplace_back(std::move(request), timeout_ms);
  } else if (IsUnary(static_cast<Method>(request.method))) {
    unary_->Start(*stub_, std::move(request), timeout_ms);
  } else if (stream_ == nullptr) {
    return WhyDown();
  } else {
    return stream_->Enqueue(std::move(request));
  }
  return absl::OkStatus();
}

void ChannelCore::Call(Method method, Message request, int64_t timeout_ms, ReplyCallback done) {
  std::shared_ptr<Stream> stream;
  {
    MutexLock lock(mu_);
    stream = stream_;
    calls_->Add(method, std::move(request), timeout_ms, std::move(done), Admit(),
                [&](Frame frame) ABSL_NO_THREAD_SAFETY_ANALYSIS {
                  return Transmit(std::move(frame), timeout_ms);
                });
  }
  if (stream != nullptr) stream->StepSoon();
}

void ChannelCore::Send(Method method, Message request) {
  std::shared_ptr<Stream> stream;
  {
    MutexLock lock(mu_);
    if (state_ == State::kUp) stream = stream_;
  }
  SendOneWay(stream, method, std::move(request));
}

bool ChannelCore::IsUp() {
  MutexLock lock(mu_);
  return state_ == State::kUp;
}

void ChannelCore::OnRevocation() {
  if (!peer_.security->revocations().Contains({peer_.role, peer_.node_id})) return;
  {
    MutexLock lock(mu_);
    if (state_ == State::kClosed || std::exchange(peer_is_revoked_, true)) return;
    state_ = State::kDown;
    early_.clear();
    if (stream_ != nullptr) stream_->Cancel();
    calls_->FailAll(WhyDown());
    unary_->CancelAll();
    if (stub_.has_value()) RenewStub();
  }
  calls_->RunReady();
}

// A stream waits through failed handshakes, so it is ended for the pause.
void ChannelCore::OnOtherNode() {
  MutexLock lock(mu_);
  if (stream_ == nullptr || state_ == State::kUp) return;
  met_other_node_ = true;
  stream_->Cancel();
}

void ChannelCore::OnUp() {
  MutexLock lock(mu_);
  // On another thread the end of the stream may have overtaken this news.
  if (state_ == State::kClosed || peer_is_revoked_ || !stream_->IsUp()) return;
  ComeUp();
}

void ChannelCore::ComeUp() {
  state_ = State::kUp;
  refused_until_ms_ = 0;
  *met_ms_ = 0;
  // A call whose frame is refused ends with the stream, or at its deadline.
  for (auto& [frame, timeout_ms] : std::exchange(early_, {})) {
    (void)Transmit(std::move(frame), timeout_ms);
  }
  up_since_ms_ = SystemClock::Get()->MonotonicMs();
  Log(LogLevel::kDebug, "common.calls.up", {{"peer", address_}});
}

void ChannelCore::OnClosed(Stream& stream) {
  {
    MutexLock lock(mu_);
    if (state_ != State::kUp) return;  // no call was sent on it
    stream.Cancel();                   // a write that the peer does not take would hold it up
    const absl::Status lost =
        absl::UnavailableError(absl::StrCat("connection to ", address_, " lost"));

    const int64_t lasted_ms = SystemClock::Get()->MonotonicMs() - up_since_ms_;
    if (lasted_ms >= kLastedMs) pause_ms_ = kFirstPauseMs;
    state_ = State::kDown;
    ++lost_connections_;
    calls_->FailStreamed(lost);
  }
  calls_->RunReady();
}

void ChannelCore::OnEnded(Stream&, const grpc::Status& status) {
  MutexLock lock(mu_);
  stream_ = nullptr;
  if (state_ == State::kClosed) return;
  Log(LogLevel::kDebug, "common.calls.down",
      {{"peer", address_},
       {"code", static_cast<int>(status.error_code())},
       {"error", status.error_message()}});
  const absl::Status why = FromGrpcStatus(status);
  if (absl::IsPermissionDenied(why)) NoteRefusal(why);
  if (state_ == State::kConnecting) Later(0, &ChannelCore::GiveUpFirstConnect);
  if (IsRevokedCertificate(why)) {
    refused_until_ms_ += kRevokedPauseMs;
    return Later(Jittered(kRevokedPauseMs), &ChannelCore::StartStream);
  }
  if (std::exchange(met_other_node_, false)) {
    RenewStub();
    pause_ms_ = std::clamp(pause_ms_ * 2, 2 * kLastPauseMs, kLastOtherNodePauseMs);
    return Later(Jittered(pause_ms_), &ChannelCore::StartStream);
  }
  pause_ms_ = std::min(pause_ms_, kLastPauseMs);
  Later(Jittered(pause_ms_), &ChannelCore::StartStream);
  pause_ms_ = std::min(pause_ms_ * 2, kLastPauseMs);
}

void ChannelCore::Close() {
  {
    MutexLock lock(mu_);
    state_ = State::kClosed;
    if (stream_ != nullptr) stream_->Cancel();
    calls_->FailAll(absl::CancelledError("channel closed"));
    unary_->CancelAll();
  }
  calls_->RunReady();
  calls_->AwaitCallbacks();
}

class GrpcChannel final : public Channel {
 public:
  GrpcChannel(std::string address, std::shared_ptr<const Handlers> handlers,
              const ExpectedPeer& peer)
      : core_(std::make_shared<ChannelCore>(std::move(address), std::move(handlers), peer)) {
    core_->Start();
  }
  ~GrpcChannel() override { core_->Close(); }

  void Call(Method method, Message request, int64_t timeout_ms, ReplyCallback done) override {
    core_->Call(method, std::move(request), timeout_ms, std::move(done));
  }
  void Send(Method method, Message request) override { core_->Send(method, std::move(request)); }
  bool IsUp() const override { return core_->IsUp(); }
  uint64_t LostConnections() const override { return core_->LostConnections(); }
  void Redirect(const std::string& address) override { core_->Redirect(address); }

 private:
  const std::shared_ptr<ChannelCore> core_;
};

}  // namespace

std::shared_ptr<Channel> MakeChannel(std::string address, std::shared_ptr<const Handlers> handlers,
                                     const ExpectedPeer& peer) {
  return std::make_shared<GrpcChannel>(std::move(address), std::move(handlers), peer);
}

}  // namespace openefs::calls
