#include "common/calls/dialed_port.h"

#include <grpcpp/client_context.h>

#include <atomic>
#include <utility>

#include "common/calls/polled_call.h"
#include "common/calls/poller.h"

namespace openefs::calls {
namespace {

class DialedPort final : public Port, public PolledCall {
 public:
  explicit DialedPort(std::shared_ptr<Stream> stream) : stream_(std::move(stream)) {}

  void Start(grpc::GenericStub& stub, const char* path) {
    context_.set_wait_for_ready(true);
    call_ = stub.PrepareCall(&context_, path, Poller::OfProcess().queue());
    call_->StartCall(Tag(started_));
    call_->ReadInitialMetadata(Tag(answered_));
    std::shared_ptr(stream_)->Begin(this);  // the port may be gone before that returns
  }

  void Read(grpc::ByteBuffer* into) override { call_->Read(into, Tag(read_)); }
  void Write(const grpc::ByteBuffer& message) override { call_->Write(message, Tag(written_)); }
  bool WriteAtOnce(const grpc::ByteBuffer& message) override {
    return TryAtOnce(Poller::OfProcess().queue(), written_,
                     [&](void* tag) { call_->Write(message, tag); });
  }
  // A stream that was refused ends by itself. Cancelling it could replace the peer's reason.
  void End(const grpc::Status& status) override {
    if (conditions_left_ == 0 || !status.ok()) context_.TryCancel();
    call_->Finish(&status_, LastTag());
  }
  void Cancel() override { context_.TryCancel(); }

 private:
  void OnAnswered(bool ok) {
    MeetCondition(ok && context_.GetServerInitialMetadata().contains(kStreamTakenKey));
  }
  // If one has failed, the read ends with the same news.
  void MeetCondition(bool ok) {
    if (ok && --conditions_left_ == 0) stream_->OnUp();
  }
  void OnDone() override { stream_->OnEnded(status_); }

  const std::shared_ptr<Stream> stream_;
  grpc::ClientContext context_;
  std::unique_ptr<grpc::GenericClientAsyncReaderWriter> call_;  // lies in the context's memory
  grpc::Status status_;
  // Nothing is written until the call has started and the peer has taken it.
  std::atomic<int> conditions_left_ = 2;

  Operation started_{this, [this](bool ok) { MeetCondition(ok); }};
  Operation answered_{this, [this](bool ok) { OnAnswered(ok); }};
  Operation read_{this, [this](bool ok) { stream_->OnRead(ok); }};
  Operation written_{this, [this](bool ok) { stream_->OnWritten(ok); }};
};

}  // namespace

void Dial(grpc::GenericStub& stub, const char* path, std::shared_ptr<Stream> stream) {
  (new DialedPort(std::move(stream)))->Start(stub, path);
}

}  // namespace openefs::calls
