#include "common/calls/stream.h"

#include <atomic>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/calls/call_metrics.h"
#include "common/calls/grpc_bytes.h"
#include "common/log.h"

namespace openefs::calls {
namespace {

absl::Status HasEnded() { return absl::UnavailableError("the peer's connection has ended"); }

// While the streams of the process have more than the first to send, one that has more than the
// second takes no further request. Many slow peers would otherwise hold kMaxBytesInFlight each.
constexpr size_t kMaxUnsentOfAllStreams = size_t{128} << 20;
constexpr size_t kLeastUnsentOfStream = size_t{2} << 20;
std::atomic<size_t> unsent_of_all_streams{0};

uint64_t NextStreamId() {
  static std::atomic<uint64_t> last{0};
  return ++last;
}

// Refers to the stream without keeping it.
class BackCaller final : public Caller {
 public:
  BackCaller(std::weak_ptr<Stream> stream, std::shared_ptr<PendingCalls> calls)
      : stream_(std::move(stream)), calls_(std::move(calls)) {}

  void Call(Method method, Message request, int64_t timeout_ms, ReplyCallback done) override {
    const std::shared_ptr<Stream> stream = stream_.lock();
    calls_->Add(method, std::move(request), timeout_ms, std::move(done),
                stream == nullptr ? HasEnded() : absl::OkStatus(),
                [&stream](Frame frame) { return stream->Enqueue(std::move(frame)); });
    if (stream != nullptr) stream->StepSoon();
  }
  void Send(Method method, Message request) override {
    SendOneWay(stream_.lock(), method, std::move(request));
  }
  bool IsUp() const override {
    const std::shared_ptr<Stream> stream = stream_.lock();
    return stream != nullptr && stream->IsUp();
  }

 private:
  const std::weak_ptr<Stream> stream_;
  const std::shared_ptr<PendingCalls> calls_;
};

}  // namespace

void SendOneWay(const std::shared_ptr<Stream>& stream, Method method, Message request) {
  Frame frame{.kind = FrameKind::kOneWay,
              .method = static_cast<uint32_t>(method),
              .message = std::move(request)};
  const bool sent = stream != nullptr && FrameBytes(frame) <= kMaxFrameBytes &&
                    stream->Enqueue(std::move(frame)).ok();
  CountOneWay(method, sent);
  if (sent) stream->StepSoon();
}

Stream::Stream(std::weak_ptr<StreamOwner> owner, std::shared_ptr<const OriginHandlers> handlers,
               std::shared_ptr<PendingCalls> calls, Excess excess, PeerRights rights)
    : owner_(std::move(owner)),
      handlers_(std::move(handlers)),
      calls_(std::move(calls)),
      excess_(excess),
      id_(NextStreamId()),
      rights_(std::move(rights)) {}

Stream::~Stream() { unsent_of_all_streams -= counted_bytes_; }

std::shared_ptr<Caller> Stream::Back() {
  return std::make_shared<BackCaller>(weak_from_this(), calls_);
}

void Stream::Begin(Port* port) {
  {
    MutexLock lock(mu_);
    port_ = port;
  }
  Step();
}

void Stream::OnUp() {
  {
    MutexLock lock(mu_);
    if (closed_) return;
    up_ = true;
  }
  if (const auto owner = owner_.lock()) owner->OnUp();
  Step();
}

absl::Status Stream::Enqueue(Frame frame) {
  MutexLock lock(mu_);
  if (closed_ || draining_) return HasEnded();
  const size_t reserve = frame.message.lane == Lane::kHeartbeats ? kMaxFrameBytes : 0;
  if (unsent_.bytes() + FrameBytes(frame) > kMaxBytesInFlight + reserve) {
    return absl::ResourceExhaustedError("too much queued");
  }
  if (frame.kind == FrameKind::kOneWay && !unsent_.TakesOneWay(frame)) {
    return absl::ResourceExhaustedError("too many one-way messages queued");
  }
  unsent_.Push(std::move(frame));
  return absl::OkStatus();
}

bool Stream::IsUp() {
  MutexLock lock(mu_);
  return up_ && !closed_ && !draining_;
}

bool Stream::Owes() {
  MutexLock lock(mu_);
  return owed_calls_ > 0;
}

bool Stream::IsDone() {
  MutexLock lock(mu_);
  return gone_ && owed_calls_ == 0;
}

void Stream::Drain() {
  {
    MutexLock lock(mu_);
    draining_ = true;
  }
  Step();
}

void Stream::Cancel() {
  MutexLock lock(mu_);
  if (port_ != nullptr) port_->Cancel();
}

// Replies that wait for a peer which hardly reads count too. One full lane or flow does not stop
// the reading, or it would hold up the others.
bool Stream::OwesTooMuch(size_t more_bytes) const {
  return owed_without_flow_ >= kMaxCallsInFlight || owed_calls_ > kLanes * kMaxCallsOfLane ||
         owed_bytes_ + unsent_.bytes() + more_bytes >= kMaxBytesInFlight;
}

void Stream::StepSoon() {
  if (!Turn::Defer(shared_from_this())) Step();
}

// A thread writes one batch without the poller's help. Further ones end there, so that no thread
// goes on writing for others.
void Stream::Step() {
  const std::shared_ptr<Stream> self = shared_from_this();
  if (!TakeStep(/*at_once=*/true)) return;
  {
    MutexLock lock(mu_);
    writing_ = false;
  }
  TakeStep(/*at_once=*/false);
}

// Reads start and the end is told under the lock, because no read may start after the end. A write
// keeps the end away by itself; what is pushed meanwhile goes out together in the next.
bool Stream::TakeStep(bool at_once) {
  BufferList batch;
  Port* port;
  bool drained;
  {
    MutexLock lock(mu_);
    port = port_;
    if (ended_ || port == nullptr) return false;
    if (closed_) unsent_.Clear();
    if (up_ && !writing_ && !unsent_.empty()) {
      writing_ = true;
      batch = unsent_.TakeBatch();
    }
    drained = draining_ && !closed_ && !writing_ && !serving_ && owed_calls_ == 0;
    if (unsent_.bytes() != counted_bytes_) {
      unsent_of_all_streams += unsent_.bytes() - std::exchange(counted_bytes_, unsent_.bytes());
    }
    const bool is_backed_up =
        counted_bytes_ > kLeastUnsentOfStream && unsent_of_all_streams > kMaxUnsentOfAllStreams;
    const bool may_read = excess_ == Excess::kRefused || !(OwesTooMuch(0) || is_backed_up);
    if (!closed_ && !drained && !reading_ && !serving_ && may_read) {
      reading_ = true;
      port->Read(&read_);
    }
    if (closed_ && !writing_) {
      ended_ = true;
      port->End(status_);
    }
  }
  if (drained) Close({grpc::StatusCode::UNAVAILABLE, "server is stopping"});
  if (batch.empty()) return false;
  if (at_once) return port->WriteAtOnce(ToGrpc(batch));
  port->Write(ToGrpc(batch));
  return false;
}

void Stream::Close(grpc::Status status) {
  bool first;
  {
    MutexLock lock(mu_);
    first = !std::exchange(closed_, true);
    if (first) status_ = std::move(status);
  }
  if (first) {
    if (const auto owner = owner_.lock()) owner->OnClosed(*this);
  }
  Step();
}

void Stream::OnWritten(bool ok) {
  {
    MutexLock lock(mu_);
    writing_ = false;
  }
  ok ? Step() : Close(grpc::Status::OK);
}

void Stream::OnRead(bool ok) {
  grpc::ByteBuffer bytes;
  {
    MutexLock lock(mu_);
    reading_ = false;
    serving_ = ok;
    bytes.Swap(&read_);
  }
  if (!ok) return Close(grpc::Status::OK);
  absl::StatusOr<std::vector<Frame>> frames = DecodeBatch(FromGrpc(bytes));
  if (frames.ok()) {
    Deliver(*std::move(frames));
  } else {
    Log(LogLevel::kWarning, "common.calls.bad_batch",
        {{"peer", calls_->peer()}, {"error", frames.status().ToString()}});
  }
  {
    MutexLock lock(mu_);
    serving_ = false;
  }
  frames.ok() ? Step() : Close({grpc::StatusCode::INVALID_ARGUMENT, "malformed batch"});
}

// What callbacks and handlers send because of one batch goes out as one batch, and batches are
// served in order.
void Stream::Deliver(std::vector<Frame> frames) {
  const Turn turn(Turn::Thread::kLent);
  std::vector<Frame> replies;
  for (Frame& frame : frames) {
    if (frame.kind == FrameKind::kReply) {
      replies.push_back(std::move(frame));
    } else {
      Serve(std::move(frame));
    }
  }
  if (!replies.empty()) calls_->OnReplies(std::move(replies));
}

void Stream::Serve(Frame frame) {
  const auto method = static_cast<Method>(frame.method);
  CountServed(method);
  if (frame.kind == FrameKind::kRequest) return ServeRequest(std::move(frame));
  const auto handler = handlers_->find(method);
  if (handler == handlers_->end()) return;
  handler->second(
      std::move(frame.message), [](const absl::StatusOr<Message>&) {}, *this);
}

absl::Status Stream::Admit(const Footprint& request) {
  MutexLock lock(mu_);
  const bool refused = excess_ == Excess::kRefused && OwesTooMuch(request.bytes);
  ++owed_calls_;
  owed_bytes_ += request.bytes;
  if (request.flow == 0) ++owed_without_flow_;
  if (draining_) return absl::UnavailableError("server is stopping");
  return refused ? absl::ResourceExhaustedError("too many requests in flight") : absl::OkStatus();
}

void Stream::ServeRequest(Frame frame) {
  const Footprint request = FootprintOf(frame);
  const absl::Status admitted = Admit(request);
  Reply reply(shared_from_this(), frame.call_id, request);
  const auto handler = handlers_->find(static_cast<Method>(frame.method));
  if (!admitted.ok()) {
    reply(admitted);
  } else if (handler == handlers_->end()) {
    reply(absl::UnimplementedError(absl::StrCat("no method ", frame.method)));
  } else {
    handler->second(std::move(frame.message), std::move(reply), *this);
  }
}

void Stream::AnswerCall(uint64_t call_id, const Footprint& request,
                        absl::StatusOr<Message> result) {
  Frame reply = ReplyFrame(call_id, std::move(result));
  reply.message.lane = request.lane;
  reply.message.flow = 0;
  bool idle;
  {
    MutexLock lock(mu_);
    --owed_calls_;
    owed_bytes_ -= request.bytes;
    if (request.flow == 0) --owed_without_flow_;
    if (!closed_) unsent_.Push(std::move(reply));
    idle = owed_calls_ == 0;
  }
  StepSoon();
  if (!idle) return;
  if (const auto owner = owner_.lock()) owner->OnIdle(*this);
}

void Stream::OnEnded(const grpc::Status& status) {
  {
    MutexLock lock(mu_);
    port_ = nullptr;
    gone_ = true;
  }
  if (const auto owner = owner_.lock()) owner->OnEnded(*this, status);
}

}  // namespace openefs::calls
