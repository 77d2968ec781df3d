// The serving end of a call that comes by itself and is no frame of a stream: a unary call, or
// reflection. Includes gRPC: for .cc files of common/calls.
#pragma once

#include <atomic>
#include <functional>
#include <memory>

#include "common/calls/port.h"
#include "common/calls/serving.h"
#include "common/calls/stream.h"

namespace openefs::calls {

// Answers the messages of one call, one after the other, until the client has no more: a unary call
// has one.
class AskedCall final : public PortUser,
                        public Answers,
                        public std::enable_shared_from_this<AskedCall> {
 public:
  // `handler` outlives the call, which ends with `done`. There is no way back to the client:
  // `origin` is a stream that is closed.
  AskedCall(const OriginHandler& handler, Port* port, std::shared_ptr<Stream> origin,
            std::function<void(AskedCall&)> done)
      : handler_(handler), origin_(std::move(origin)), done_(std::move(done)), port_(port) {}

  // Before Begin: the call goes on after its last answer, until one end cancels it.
  void StayOpen() { stays_open_ = true; }
  bool stays_open() const { return stays_open_; }
  // The port has this call as its user by now.
  void Begin() { port_->Read(&request_); }
  // Any thread. The call ends once its handler owes no answer.
  void Cancel();
  bool Owes() const { return owes_; }
  const PeerRights& rights() const { return origin_->rights(); }

 private:
  void OnRead(bool ok) override;
  void OnWritten(bool ok) override;
  void OnCancelled() override;
  void OnEnded(const grpc::Status& status) override;
  void AnswerCall(uint64_t call_id, const Footprint& request,
                  absl::StatusOr<Message> result) override;

  const OriginHandler& handler_;
  const std::shared_ptr<Stream> origin_;
  const std::function<void(AskedCall&)> done_;
  Port* const port_;
  grpc::ByteBuffer request_;
  std::atomic<bool> owes_{false};
  bool stays_open_ = false;
  // Of the last read and the cancellation, which may come on two threads, the second ends such a
  // call.
  std::atomic<bool> has_had_one_{false};

  Mutex mu_;
  bool has_ended_ ABSL_GUARDED_BY(mu_) = false;  // the port is gone
};

}  // namespace openefs::calls
