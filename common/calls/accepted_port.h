// The serving end of a call, be it a stream or not. Includes gRPC: for .cc files of common/calls.
#pragma once

#include <grpcpp/generic/async_generic_service.h>

#include <atomic>
#include <memory>

#include "common/calls/polled_call.h"
#include "common/calls/port.h"

namespace openefs::calls {

class AcceptedPort;

// The server. It is called on the threads of its Poller, and outlives its ports.
class PortKeeper {
 public:
  // A call has come. Within this the keeper calls Serve, or End to refuse the call.
  virtual void OnCall(AcceptedPort& port) = 0;
  // A port that Await has made is done with gRPC's server, whether a call came or not.
  virtual void OnPortGone() = 0;

 protected:
  ~PortKeeper() = default;
};

class AcceptedPort final : public Port, public PolledCall {
 public:
  // Waits for the next call, or for the end of the server.
  static void Await(grpc::AsyncGenericService& service, grpc::ServerCompletionQueue* queue,
                    PortKeeper* keeper);

  const grpc::GenericServerContext& context() const { return context_; }
  void Serve(std::shared_ptr<PortUser> user) { user_ = std::move(user); }
  // Tells the client that it may write to this stream.
  void SayTaken();

  void Read(grpc::ByteBuffer* into) override { call_.Read(into, Tag(read_)); }
  void Write(const grpc::ByteBuffer& message) override { call_.Write(message, Tag(written_)); }
  bool WriteAtOnce(const grpc::ByteBuffer& message) override {
    return TryAtOnce(queue_, written_, [&](void* tag) { call_.Write(message, tag); });
  }
  void End(const grpc::Status& status) override { call_.Finish(status, LastTag()); }
  void Cancel() override { context_.TryCancel(); }

 private:
  AcceptedPort(grpc::CompletionQueue* queue, PortKeeper* keeper) : queue_(queue), keeper_(keeper) {}

  void OnArrived(bool ok);
  void TellIfCancelled();
  void OnDone() override;

  grpc::CompletionQueue* const queue_;
  PortKeeper* const keeper_;
  grpc::GenericServerContext context_;
  grpc::GenericServerAsyncReaderWriter call_{&context_};
  std::shared_ptr<PortUser> user_;  // null: the call is refused
  // A call may be over before it has a user, who then hears of that afterwards.
  std::atomic<int> conditions_left_ = 2;

  Operation arrived_{this, [this](bool ok) { OnArrived(ok); }};
  Operation over_{this, [this](bool) { TellIfCancelled(); }};
  Operation said_{this, [](bool) {}};
  Operation read_{this, [this](bool ok) { user_->OnRead(ok); }};
  Operation written_{this, [this](bool ok) { user_->OnWritten(ok); }};
};

}  // namespace openefs::calls
